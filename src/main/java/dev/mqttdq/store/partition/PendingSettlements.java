package dev.mqttdq.store.partition;

import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the messages that are settled (delivered or dropped), but whose settlement no checkpoint has made durable yet.
 * Not thread-safe.
 */
final class PendingSettlements {

    private final Map<Settlement, Long> counts = new HashMap<>();
    private long buffered;
    private long dispatched;

    /** Adds settled messages, by whether they had been dispatched. */
    void add(Settlement settlement, long countDispatched, long countBuffered) {
        counts.merge(settlement, countDispatched + countBuffered, Long::sum);
        dispatched += countDispatched;
        buffered += countBuffered;
    }

    boolean isEmpty() {
        return buffered + dispatched == 0;
    }

    long buffered() {
        return buffered;
    }

    long dispatched() {
        return dispatched;
    }

    PendingSettlements copy() {
        PendingSettlements copy = new PendingSettlements();
        copy.counts.putAll(counts);
        copy.buffered = buffered;
        copy.dispatched = dispatched;
        return copy;
    }

    /** Counts and removes the settlements that a checkpoint made durable. */
    void recorded(PendingSettlements covered, QueueCounters counters) {
        covered.counts.forEach((settlement, count) -> {
            counters.settled(settlement, count);
            counts.merge(settlement, -count, Long::sum);
            counts.remove(settlement, 0L);
        });
        buffered -= covered.buffered;
        dispatched -= covered.dispatched;
    }
}
