/** Turns the bytes of a client's connection into valid MQTT packets: TLS, WebSocket, framing and backpressure. */
@NullMarked
package dev.mqttdq.listener.transport;

import org.jspecify.annotations.NullMarked;
