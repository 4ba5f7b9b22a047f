/** Who a client is, what it may do, and the limits and reasons for which it is refused. */
@NullMarked
package dev.mqttdq.listener.access;

import org.jspecify.annotations.NullMarked;
