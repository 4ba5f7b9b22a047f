/** Flow control: the in-flight window, acknowledgement timeout, rate limits and read-ahead memory. */
@NullMarked
package dev.mqttdq.egress.flow;

import org.jspecify.annotations.NullMarked;
