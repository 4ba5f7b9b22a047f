/** The order in which the parts of the service start and stop. */
@NullMarked
package dev.mqttdq.startup;

import org.jspecify.annotations.NullMarked;
