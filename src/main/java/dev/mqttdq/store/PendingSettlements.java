package dev.mqttdq.store;

import java.util.HashMap;
import java.util.Map;

/** Counts the settlements that no checkpoint has made durable yet. Not thread-safe. */
final class PendingSettlements {

    private final Map<Settlement, Long> ended = new HashMap<>();
    private long buffered;
    private long dispatched;

    /** Adds messages, of which so many had been handed out. */
    void add(Settlement settlement, long countHandedOut, long countBuffered) {
        ended.merge(settlement, countHandedOut + countBuffered, Long::sum);
        dispatched += countHandedOut;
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
        copy.ended.putAll(ended);
        copy.buffered = buffered;
        copy.dispatched = dispatched;
        return copy;
    }

    /** Counts and removes the settlements that a checkpoint made durable. */
    void recorded(PendingSettlements covered, QueueCounters counters) {
        covered.ended.forEach((settlement, count) -> {
            counters.settled(settlement, count);
            ended.merge(settlement, -count, Long::sum);
            ended.remove(settlement, 0L);
        });
        buffered -= covered.buffered;
        dispatched -= covered.dispatched;
    }
}
