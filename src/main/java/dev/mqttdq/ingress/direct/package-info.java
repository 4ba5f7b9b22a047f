/** Where the listener meets the inbound flows that have it as their source. */
@NullMarked
package dev.mqttdq.ingress.direct;

import org.jspecify.annotations.NullMarked;
