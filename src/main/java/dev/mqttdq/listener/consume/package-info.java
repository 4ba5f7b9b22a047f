/** Delivers queued messages to clients: subscriptions, flow control and acknowledgements. */
@NullMarked
package dev.mqttdq.listener.consume;

import org.jspecify.annotations.NullMarked;
