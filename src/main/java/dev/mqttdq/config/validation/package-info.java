/** Checks that involve more than one setting. */
@NullMarked
package dev.mqttdq.config.validation;

import org.jspecify.annotations.NullMarked;
