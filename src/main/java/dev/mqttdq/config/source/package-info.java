/** Reads raw settings from files, ConfigMaps, environment variables and Spring properties. */
@NullMarked
package dev.mqttdq.config.source;

import org.jspecify.annotations.NullMarked;
