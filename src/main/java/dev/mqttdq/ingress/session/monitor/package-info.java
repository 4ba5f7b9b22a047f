/** Detects and reports conditions at a source broker that lose or age messages. */
@NullMarked
package dev.mqttdq.ingress.session.monitor;

import org.jspecify.annotations.NullMarked;
