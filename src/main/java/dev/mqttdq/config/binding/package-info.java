/** Converts between trees of raw values and the settings records. */
@NullMarked
package dev.mqttdq.config.binding;

import org.jspecify.annotations.NullMarked;
