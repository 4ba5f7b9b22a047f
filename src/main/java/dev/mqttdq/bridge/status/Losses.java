package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.status.LossDetector;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects message loss by comparing a bridge's counters at each snapshot. A loss is therefore shown for some minutes
 * from the first snapshot after it, however long ago it happened. Thread-safe.
 */
public final class Losses {

    static final Duration SHOWN = LossDetector.SHOWN;

    private static final Set<String> DEAD_LETTER_REASONS = Stream.of(DropReason.values())
            .filter(DropReason::makesDeadLetter)
            .map(DropReason::label)
            .collect(Collectors.toUnmodifiableSet());

    /** Drops for one reason, with gaps that are shorter than {@link #SHOWN}. */
    private record Series(String reason, long firstNanos, long lastNanos, long messages) {

        Series plus(Series later) {
            return new Series(reason, firstNanos, later.lastNanos, messages + later.messages);
        }

        double perMinute(long nowNanos) {
            return messages
                    / Math.max(
                            1,
                            (nowNanos - firstNanos)
                                    / (double) Duration.ofMinutes(1).toNanos());
        }
    }

    private final QueueCounters counters;
    private final Map<DropReason, Long> seen = new EnumMap<>(DropReason.class);
    private final Map<DropReason, Series> recent = new EnumMap<>(DropReason.class);

    public Losses(QueueCounters counters) {
        this.counters = counters;
    }

    /** The counters now hold another owner's totals, whose losses are not recent. */
    public synchronized void restart(long nanoTime) {
        now(nanoTime);
        recent.clear();
    }

    /** Whether messages that are dropped for this reason become dead letters. */
    static boolean makesDeadLetters(String reason) {
        return DEAD_LETTER_REASONS.contains(reason);
    }

    /** @param letters null if the bridge is not running */
    public synchronized LossReport report(@Nullable DeadLetters letters, long nanoTime) {
        Losing losing = now(nanoTime);
        boolean ongoing = losing != null
                && recent.values().stream()
                        .filter(series -> makesDeadLetters(series.reason) == makesDeadLetters(losing.reason()))
                        .anyMatch(series -> nanoTime - series.lastNanos < LossDetector.ONGOING.toNanos());
        if (letters == null) {
            return new LossReport(0, null, losing, false, losing != null && !ongoing);
        }
        boolean dropping = letters.isDropping(nanoTime);
        boolean ended = (losing != null || dropping) && !ongoing && !letters.isStillDropping(nanoTime);
        return new LossReport(letters.count(), letters.last(), losing, dropping, ended);
    }

    /** @return null if there was no recent loss */
    public synchronized @Nullable Losing now(long nanoTime) {
        recent.values().removeIf(series -> nanoTime - series.lastNanos >= SHOWN.toNanos());
        for (DropReason reason : DropReason.ofBridges()) {
            long count = reason.isIntended() ? 0 : counters.drop(reason);
            long added = count - Objects.requireNonNullElse(seen.put(reason, count), 0L);
            if (added > 0) {
                recent.merge(reason, new Series(reason.label(), nanoTime, nanoTime, added), Series::plus);
            }
        }
        return recent.values().stream()
                .sorted(Comparator.comparingLong(Series::messages).reversed())
                .map(series -> new Losing(series.reason, series.perMinute(nanoTime)))
                .reduce(Losing::plus)
                .orElse(null);
    }
}
