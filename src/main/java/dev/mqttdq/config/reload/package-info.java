/** Loads, applies and saves a configuration as a whole. */
@NullMarked
package dev.mqttdq.config.reload;

import org.jspecify.annotations.NullMarked;
