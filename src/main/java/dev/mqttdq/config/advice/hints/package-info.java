/** Guesses what an unknown key or an odd value meant, while a configuration is being read. */
@NullMarked
package dev.mqttdq.config.advice.hints;

import org.jspecify.annotations.NullMarked;
