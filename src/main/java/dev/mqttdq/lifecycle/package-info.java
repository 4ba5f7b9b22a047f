/**
 * The lifecycle that bridges and message queues share: start, retry, rebuild, stop, and the drain before a scale-down.
 */
@NullMarked
package dev.mqttdq.lifecycle;

import org.jspecify.annotations.NullMarked;
