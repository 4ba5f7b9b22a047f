/**
 * The Kafka engine: Kafka replicates the logs, a consumer group assigns owners, and transactions fence former owners.
 */
@NullMarked
package dev.mqttdq.store.kafka;

import org.jspecify.annotations.NullMarked;
