/** Metric definitions and their Micrometer meters. */
@NullMarked
package dev.mqttdq.api.metrics;

import org.jspecify.annotations.NullMarked;
