/** Counts, logs and lists what goes wrong for the listener's clients. */
@NullMarked
package dev.mqttdq.listener.report;

import org.jspecify.annotations.NullMarked;
