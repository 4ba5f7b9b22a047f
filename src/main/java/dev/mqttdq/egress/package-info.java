/** Publishing from the partitions to the remote: connectors, their pool, retries and dead letters. */
@NullMarked
package dev.mqttdq.egress;

import org.jspecify.annotations.NullMarked;
