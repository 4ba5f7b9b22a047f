/** Bridges: their assembly, reconfiguration, counters and status. */
@NullMarked
package dev.mqttdq.bridge;

import org.jspecify.annotations.NullMarked;
