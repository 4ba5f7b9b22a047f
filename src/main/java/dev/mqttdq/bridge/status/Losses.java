package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.status.LossDetector;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Combines the recent message loss of a bridge over all drop reasons. Thread-safe. */
public final class Losses {

    private static final Set<String> DEAD_LETTER_REASONS = Stream.of(DropReason.values())
            .filter(DropReason::makesDeadLetter)
            .map(DropReason::label)
            .collect(Collectors.toUnmodifiableSet());

    private final Map<DropReason, LossDetector> detectors = new EnumMap<>(DropReason.class);

    /**
     * The dead letters at the last report. Each rebuild of the bridge opens a new instance, so the evictions of the old
     * one are collected here to keep the total.
     */
    private @Nullable DeadLetters latestLetters;

    private long evictedDeadLetters;

    public Losses(QueueCounters counters) {
        for (DropReason reason : DropReason.ofBridges()) {
            if (!reason.isIntended()) {
                detectors.put(reason, new LossDetector(() -> counters.drop(reason)));
            }
        }
    }

    /**
     * Forgets the recent losses. Call it after the counters were loaded with the totals of the bridge's previous owner,
     * whose losses are not recent.
     */
    public synchronized void restart() {
        detectors.values().forEach(LossDetector::reset);
    }

    /** Whether messages that are dropped for this reason become dead letters. */
    static boolean makesDeadLetters(String reason) {
        return DEAD_LETTER_REASONS.contains(reason);
    }

    /** @param letters null if the bridge is not running */
    public synchronized LossReport report(@Nullable DeadLetters letters, long nanoTime) {
        countEvictions(letters);
        Losing losing = now(nanoTime);
        boolean ongoing = losing != null && isOngoing(makesDeadLetters(losing.reason()), nanoTime);
        if (letters == null) {
            return new LossReport(0, null, losing, false, losing != null && !ongoing, evictedDeadLetters);
        }
        boolean dropping = letters.isDropping(nanoTime);
        boolean recent = losing != null || dropping;
        boolean ended = recent && !ongoing && !letters.isStillDropping(nanoTime);
        return new LossReport(letters.count(), letters.last(), losing, dropping, ended, evictedDeadLetters);
    }

    private void countEvictions(@Nullable DeadLetters letters) {
        if (latestLetters != null) {
            evictedDeadLetters += latestLetters.takeEvictions();
        }
        if (letters != null) {
            evictedDeadLetters += letters.takeEvictions();
        }
        latestLetters = letters;
    }

    private boolean isOngoing(boolean ofDeadLetters, long nanoTime) {
        return detectors.entrySet().stream()
                .filter(entry -> entry.getKey().makesDeadLetter() == ofDeadLetters)
                .anyMatch(entry -> entry.getValue().isOngoing(nanoTime));
    }

    /** @return null if there was no recent loss */
    public synchronized @Nullable Losing now(long nanoTime) {
        return detectors.entrySet().stream()
                .filter(entry -> entry.getValue().hasRecentLoss(false, nanoTime))
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().lost()))
                .map(entry ->
                        new Losing(entry.getKey().label(), entry.getValue().lostPerMinute(nanoTime)))
                .reduce(Losing::plus)
                .orElse(null);
    }
}
