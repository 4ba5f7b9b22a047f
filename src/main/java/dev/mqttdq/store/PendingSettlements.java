package dev.mqttdq.store;

import java.util.HashMap;
import java.util.Map;

/** Counts the settlements that no checkpoint has made durable yet. Not thread-safe. */
final class PendingSettlements {

    private final Map<Settlement, Long> ended = new HashMap<>();
    private long buffered;
    private long handedOut;

    /** Adds messages, of which so many had been handed out. */
    void add(Settlement settlement, long countHandedOut, long countBuffered) {
        ended.merge(settlement, countHandedOut + countBuffered, Long::sum);
        handedOut += countHandedOut;
        buffered += countBuffered;
    }

    boolean isEmpty() {
        return buffered + handedOut == 0;
    }

    long buffered() {
        return buffered;
    }

    long handedOut() {
        return handedOut;
    }

    PendingSettlements copy() {
        PendingSettlements copy = new PendingSettlements();
        copy.ended.putAll(ended);
        copy.buffered = buffered;
        copy.handedOut = handedOut;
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
        handedOut -= covered.handedOut;
    }
}
