/** Single-threaded loops, retry delays, rate limits and leases. */
@NullMarked
package dev.mqttdq.loop;

import org.jspecify.annotations.NullMarked;
