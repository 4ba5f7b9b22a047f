package dev.mqttdq.status;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Detects that a partition drops messages for one reason, by comparing its counter. Thread-safe. */
public final class LossDetector {

    /** How long the status shows any loss after it was noticed. */
    public static final Duration SHOWN = Duration.ofMinutes(5);

    /** A loss has ended once no further one was noticed for this long. */
    public static final Duration ONGOING = Duration.ofSeconds(15);

    private final LongSupplier counter;
    private long seen;
    private @Nullable Long noticedAtNanos;

    public LossDetector(LongSupplier counter) {
        this.counter = counter;
    }

    /** @param kept whether the messages dropped since the last call became dead letters, and so are not lost */
    public synchronized boolean hasRecentLoss(boolean kept, long nowNanos) {
        long dropped = counter.getAsLong();
        if (dropped > seen && !kept) {
            noticedAtNanos = nowNanos;
        }
        seen = dropped;
        return noticedAtNanos != null && nowNanos - noticedAtNanos < SHOWN.toNanos();
    }

    /** Whether the loss that {@link #hasRecentLoss} has reported continues. */
    public synchronized boolean isOngoing(long nowNanos) {
        return noticedAtNanos != null && nowNanos - noticedAtNanos < ONGOING.toNanos();
    }
}
