/**
 * Named, durable message queues for MQTT consumers. A queue stores the messages from its source that match its filter,
 * and delivers each until a consumer acknowledges it.
 */
@NullMarked
package dev.mqttdq.queues;

import org.jspecify.annotations.NullMarked;
