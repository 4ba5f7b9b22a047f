package dev.mqttdq.status;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects message loss by comparing a drop counter with its previous value. A loss counts as recent from the first
 * check that notices it, however long ago it happened. It stays recent until {@link WarningKind#EVENT_VISIBLE} has
 * passed without another. Thread-safe.
 */
public final class LossDetector {

    /** A loss has ended once no further one was noticed for this long. */
    private static final Duration ONGOING = Duration.ofSeconds(15);

    private static final double NANOS_PER_MINUTE =
            (double) Duration.ofMinutes(1).toNanos();

    private final LongSupplier counter;
    private long seen;

    /** The number of messages in the recent loss; 0 if there is none. */
    private long lost;

    private long firstNoticedNanos;
    private long lastNoticedNanos;

    public LossDetector(LongSupplier counter) {
        this.counter = counter;
    }

    /**
     * Checks the counter, and returns whether there is a recent loss.
     *
     * @param kept whether the messages dropped since the last call became dead letters, and so are not lost
     */
    public synchronized boolean hasRecentLoss(boolean kept, long nowNanos) {
        if (nowNanos - lastNoticedNanos >= WarningKind.EVENT_VISIBLE.toNanos()) {
            lost = 0;
        }
        long dropped = counter.getAsLong();
        if (dropped > seen && !kept) {
            if (lost == 0) {
                firstNoticedNanos = nowNanos;
            }
            lost += dropped - seen;
            lastNoticedNanos = nowNanos;
        }
        seen = dropped;
        return lost > 0;
    }

    /** Whether the loss that {@link #hasRecentLoss} has reported continues. */
    public synchronized boolean isOngoing(long nowNanos) {
        return lost > 0 && nowNanos - lastNoticedNanos < ONGOING.toNanos();
    }

    /** The number of messages in the loss that {@link #hasRecentLoss} has reported. */
    public synchronized long lost() {
        return lost;
    }

    /** The rate of that loss, averaged over at least a minute. */
    public synchronized double lostPerMinute(long nowNanos) {
        return lost / Math.max(1, (nowNanos - firstNoticedNanos) / NANOS_PER_MINUTE);
    }

    /** Forgets all drops so far. */
    public synchronized void reset() {
        seen = counter.getAsLong();
        lost = 0;
    }
}
