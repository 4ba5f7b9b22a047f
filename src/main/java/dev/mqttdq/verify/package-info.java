/**
 * End-to-end verification of bridges with Spring Integration MQTT and Eclipse Paho, a client independent of the data
 * path.
 */
@NullMarked
package dev.mqttdq.verify;

import org.jspecify.annotations.NullMarked;
