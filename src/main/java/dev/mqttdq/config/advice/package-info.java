/** Guesses what the author of a valid configuration meant, and reports where it does something else. */
@NullMarked
package dev.mqttdq.config.advice;

import org.jspecify.annotations.NullMarked;
