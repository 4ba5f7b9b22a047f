/**
 * Named, durable message queues for MQTT consumers. A queue stores the local broker's messages that match its filter,
 * and delivers each until a consumer acknowledges it.
 */
@NullMarked
package dev.mqttdq.queues;

import org.jspecify.annotations.NullMarked;
