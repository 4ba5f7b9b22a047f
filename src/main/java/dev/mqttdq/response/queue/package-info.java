/** The REST responses about message queues. */
@NullMarked
package dev.mqttdq.response.queue;

import org.jspecify.annotations.NullMarked;
