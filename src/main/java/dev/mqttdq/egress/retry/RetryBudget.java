package dev.mqttdq.egress.retry;

import java.time.Duration;

/**
 * Limits the bytes that a connector spends on topics that the remote keeps rejecting, however many there are. It is a
 * token bucket. A retry that succeeds fills it, because the cause may have ended for the other topics too. Belongs to
 * the connector's loop; times are monotonic nanoseconds.
 */
public final class RetryBudget {

    /** This is 3.5 MB a day. */
    private static final int BYTES_PER_SECOND = 40;

    /** It lets a few topics keep their usual back-off. */
    private static final int CAPACITY = 32 << 10;

    /** An estimate for the acknowledgement, and for the headers of TCP and TLS in both directions. */
    private static final int OVERHEAD_BYTES = 150;

    /** A larger retry costs only this, so that one is sent every minute and notices a correction. */
    private static final int MAX_COST = 60 * BYTES_PER_SECOND;

    private static final long NANOS_PER_BYTE = Duration.ofSeconds(1).toNanos() / BYTES_PER_SECOND;

    /** The time from which the unspent bytes have accumulated. It lies ahead while the budget is overdrawn. */
    private long emptyAtNanos;

    public RetryBudget(long now) {
        emptyAtNanos = now - CAPACITY * NANOS_PER_BYTE;
    }

    public boolean hasRoom(long now) {
        return now - emptyAtNanos >= 0;
    }

    public void spend(long packetBytes, long now) {
        long savedNanos = Math.min(now - emptyAtNanos, CAPACITY * NANOS_PER_BYTE);
        emptyAtNanos = now - savedNanos + costNanos(packetBytes);
    }

    /** Reverses {@link #spend}. */
    public void refund(long packetBytes) {
        emptyAtNanos -= costNanos(packetBytes);
    }

    private static long costNanos(long packetBytes) {
        return Math.min(MAX_COST, packetBytes + OVERHEAD_BYTES) * NANOS_PER_BYTE;
    }

    public void fill(long now) {
        emptyAtNanos = now - CAPACITY * NANOS_PER_BYTE;
    }
}
