/** The path from a source broker to the partitions: filtering, backpressure and acknowledgement after storage. */
@NullMarked
package dev.mqttdq.ingress;

import org.jspecify.annotations.NullMarked;
