/** Formatting of the service's log output. */
@NullMarked
package dev.mqttdq.api.logging;

import org.jspecify.annotations.NullMarked;
