package dev.mqttdq.store.kafka.ownership;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the consumer group's offsets for the slots topic. Kafka accepts a commit only from a current member, so a
 * successful one proves that the slot is still assigned to this instance. Nobody reads the slots topic, but the offsets
 * follow its end, because monitoring tools would otherwise show a growing lag. Confined to the group's thread, except
 * for {@link #forget}.
 */
final class GroupOffsets {
    private static final Logger log = LoggerFactory.getLogger(GroupOffsets.class);
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final SlotWriter.Context context;
    private final Map<Integer, Long> committed = new ConcurrentHashMap<>();
    private long committedAt;

    GroupOffsets(SlotWriter.Context context) {
        this.context = context;
    }

    /** Throws unless the slot is still assigned to this instance. */
    void proveAssignment(KafkaConsumer<?, ?> consumer, SlotWriter writer, Duration timeout) {
        consumer.commitSync(offsets(List.of(writer)), timeout);
    }

    /**
     * Commits the offsets that are due, without blocking. During throttling it commits at every call, and each success
     * renews the leases, because a quota can delay the transactions that usually renew them beyond the lease time.
     */
    void update(KafkaConsumer<?, ?> consumer, List<SlotWriter> active) {
        long now = context.nanoTime().getAsLong();
        boolean throttled = context.clients().throttling.isActive();
        boolean due = now - committedAt >= INTERVAL.toNanos();
        List<SlotWriter> writers = active.stream()
                .filter(writer -> {
                    Long last = committed.get(writer.slot());
                    return throttled || last == null || last == 0 || (due && last != writer.heartbeatsEnd());
                })
                .toList();
        if (writers.isEmpty()) {
            return;
        }
        committedAt = now;
        consumer.commitAsync(offsets(writers), (offsets, failure) -> {
            if (failure != null) {
                log.debug("Cannot commit the offsets of the slots; retrying", failure);
                writers.forEach(writer -> forget(writer.slot()));
            } else if (throttled) {
                writers.forEach(writer -> writer.assignedAt(now));
            }
        });
    }

    private Map<TopicPartition, OffsetAndMetadata> offsets(List<SlotWriter> writers) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (SlotWriter writer : writers) {
            offsets.put(
                    new TopicPartition(context.slotsTopic(), writer.slot()),
                    new OffsetAndMetadata(committed.merge(writer.slot(), writer.heartbeatsEnd(), Math::max)));
        }
        return offsets;
    }

    void forget(int slot) {
        committed.remove(slot);
    }
}
