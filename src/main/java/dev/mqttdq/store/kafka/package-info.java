/**
 * The Kafka engine: Kafka replicates the logs, a consumer group assigns each <i>slot</i> (a set of bridges and queues)
 * to an instance, and transactions fence former owners.
 */
@NullMarked
package dev.mqttdq.store.kafka;

import org.jspecify.annotations.NullMarked;
