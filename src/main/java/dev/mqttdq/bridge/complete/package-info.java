/** The proof of delivery: the period for which a bridge can claim that its destination has confirmed everything. */
@NullMarked
package dev.mqttdq.bridge.complete;

import org.jspecify.annotations.NullMarked;
