/** Changes the configuration file on request, and preserves what the change does not touch. */
@NullMarked
package dev.mqttdq.config.edit;

import org.jspecify.annotations.NullMarked;
