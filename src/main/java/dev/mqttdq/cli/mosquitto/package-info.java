/** Parses mosquitto.conf and converts its bridges for the {@code import} command. */
@NullMarked
package dev.mqttdq.cli.mosquitto;

import org.jspecify.annotations.NullMarked;
