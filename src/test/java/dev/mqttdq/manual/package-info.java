/** Checks the manual's links, examples and tutorials. */
@NullMarked
package dev.mqttdq.manual;

import org.jspecify.annotations.NullMarked;
