package dev.mqttdq.store.kafka;

import dev.mqttdq.store.kafka.client.Topics;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes topics that Kafka has recreated. A producer requests the metadata of a deleted topic for some minutes, which
 * creates it again if {@code auto.create.topics.enable} is set, and no client setting prevents that. Confined to one
 * thread.
 */
final class RecreatedTopics {
    private static final Logger log = LoggerFactory.getLogger(RecreatedTopics.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    /**
     * A topic is deleted only if a second check after this time finds it too. One observation is not enough, because a
     * legitimate topic is also created shortly before the catalog lists it.
     */
    private static final Duration CONFIRMATION = Duration.ofSeconds(5);

    private final Topics topics;
    private final UnitTableStore units;
    private final LongSupplier nanoTime;
    private Set<String> suspects = Set.of();
    private long dueAt;

    RecreatedTopics(Topics topics, UnitTableStore units, LongSupplier nanoTime) {
        this.topics = topics;
        this.units = units;
        this.nanoTime = nanoTime;
        dueAt = nanoTime.getAsLong();
    }

    void deleteIfDue() {
        if (nanoTime.getAsLong() - dueAt < 0) {
            return;
        }
        Set<String> existing = topics.names();
        Set<String> listed = units.table().topics();
        Set<String> found = existing.stream()
                .filter(topic -> units.isLogTopic(topic) && !listed.contains(topic))
                .filter(topics::isAutoCreatedAndEmpty)
                .collect(Collectors.toSet());
        for (String topic : found) {
            if (suspects.contains(topic) && topics.delete(topic)) {
                log.info("Deleted the empty topic {}, which Kafka had recreated automatically", topic);
            }
        }
        dueAt = nanoTime.getAsLong() + (suspects.containsAll(found) ? INTERVAL : CONFIRMATION).toNanos();
        suspects = found;
    }
}
