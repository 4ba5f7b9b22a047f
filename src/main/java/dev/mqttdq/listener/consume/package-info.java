/** Decides what a subscription means, and watches the clients that consume a group. */
@NullMarked
package dev.mqttdq.listener.consume;

import org.jspecify.annotations.NullMarked;
