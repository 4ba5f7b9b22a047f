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
 * The group's committed offsets. Kafka accepts them only from a current member, so a commit proves the assignment.
 * Nobody reads the slots topic, but the offsets follow its end, or monitors would show a growing lag. Belongs to the
 * group's worker, except for {@link #forget}.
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
     * Does not block. A quota can delay transactions beyond the lease time, so these commits renew the leases
     * meanwhile.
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
