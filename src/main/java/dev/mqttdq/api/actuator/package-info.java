/** Health indicators and actuator endpoints. */
@NullMarked
package dev.mqttdq.api.actuator;

import org.jspecify.annotations.NullMarked;
