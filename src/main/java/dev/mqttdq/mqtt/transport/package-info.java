/** The layers between the socket and MQTT: proxies, TLS and WebSocket. */
@NullMarked
package dev.mqttdq.mqtt.transport;

import org.jspecify.annotations.NullMarked;
