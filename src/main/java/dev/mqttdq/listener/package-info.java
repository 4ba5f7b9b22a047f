/** The MQTT port on which clients publish to bridges and queues, and consume queues. It is not a broker. */
@NullMarked
package dev.mqttdq.listener;

import org.jspecify.annotations.NullMarked;
