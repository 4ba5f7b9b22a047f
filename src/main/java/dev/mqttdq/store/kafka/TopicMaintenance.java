package dev.mqttdq.store.kafka;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.client.Topics;
import dev.mqttdq.store.kafka.ownership.SlotGroup;
import dev.mqttdq.store.kafka.ownership.UnitTable;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The periodic work of the coordinator, which is the instance that owns the first slot: it adds slots, deletes unused
 * topics, and rechecks topic settings. Other instances recheck only the topics for which they have a warning. Confined
 * to one thread.
 */
final class TopicMaintenance implements Runnable {
    /**
     * Kafka's own topics on which this engine depends. Every commit needs the first, and every assignment of slots
     * needs the second.
     */
    private static final List<String> INTERNAL_TOPICS = List.of("__transaction_state", "__consumer_offsets");

    /** The internal topics are checked rarely, because the ACLs may deny the request, and Kafka logs each denial. */
    private static final Duration INTERNAL_CHECK_INTERVAL = Duration.ofMinutes(5);

    private final Topics topics;
    private final UnitTableStore units;
    private final SlotGroup group;
    private final RecreatedTopics recreated;
    private final Deque<String> unchecked = new ArrayDeque<>();
    private final Map<String, String> problems = new ConcurrentSkipListMap<>();
    private final LongSupplier nanoTime;
    private volatile List<String> internalWarnings = List.of();
    private long internalCheckDue;
    private int slots = 1;

    TopicMaintenance(Topics topics, UnitTableStore units, SlotGroup group, LongSupplier nanoTime) {
        this.topics = topics;
        this.units = units;
        this.group = group;
        this.nanoTime = nanoTime;
        internalCheckDue = nanoTime.getAsLong();
        recreated = new RecreatedTopics(topics, units, nanoTime);
    }

    /** Describes the topics that went missing or became unsafe while in use. Thread-safe. */
    List<String> problems() {
        return Stream.concat(problems.values().stream(), internalWarnings.stream())
                .toList();
    }

    @Override
    public void run() {
        UnitTable table = units.table();
        Set<String> inUse = new HashSet<>(table.topics());
        inUse.add(topics.catalog.topic());
        Set<String> doubtful = topics.retainWarningsOf(inUse);
        if (!group.owns(UnitTable.FIRST_SLOT)) {
            internalWarnings = List.of();
            internalCheckDue = nanoTime.getAsLong();
            checkNextTopic(doubtful);
            return;
        }
        if (table.slotCount() > slots) {
            topics.grow(topics.slots, table.slotCount());
            slots = table.slotCount();
        }
        checkNextTopic(inUse);
        // Check the catalog topic in every run, because it holds the only record of which topic contains which backlog.
        check(topics.catalog.topic());
        if (!table.trash().isEmpty()) {
            table.trash().forEach(topics::delete);
            KafkaErrors.await(units.update(Lease.PERMANENT, next -> next.trash().removeAll(table.trash())));
        }
        recreated.deleteIfDue();
        checkInternalTopicsIfDue();
    }

    private void checkInternalTopicsIfDue() {
        long now = nanoTime.getAsLong();
        if (now - internalCheckDue >= 0) {
            internalWarnings = INTERNAL_TOPICS.stream()
                    .flatMap(topic -> topics.internalTopicWarning(topic).stream())
                    .toList();
            internalCheckDue = now + INTERNAL_CHECK_INTERVAL.toNanos();
        }
    }

    private void checkNextTopic(Set<String> inUse) {
        problems.keySet().retainAll(inUse);
        unchecked.retainAll(inUse);
        if (unchecked.isEmpty()) {
            unchecked.addAll(inUse);
        }
        // One failing topic is checked every time, so that its warning ends soon after the repair.
        problems.keySet().stream().findFirst().ifPresent(this::check);
        Optional.ofNullable(unchecked.poll()).ifPresent(this::check);
    }

    private void check(String topic) {
        try {
            topics.verify(topic);
            problems.remove(topic);
        } catch (StorageException e) {
            problems.put(topic, String.valueOf(e.getMessage()));
        }
    }
}
