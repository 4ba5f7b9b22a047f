package dev.mqttdq.loop;

import java.time.Duration;

/** Spreads messages evenly at a maximum rate, with bursts of up to a tenth of a second. Thread-safe. */
public final class RateLimit {

    private static final long SECOND = 1_000_000_000L;
    private static final long BURST = SECOND / 10;

    private volatile long interval;
    private long next;
    private boolean begun;

    /** @param perSecond 0: no limit */
    public RateLimit(double perSecond) {
        interval = perSecond == 0 ? 0 : (long) (SECOND / perSecond);
    }

    /** @param perSecond above 0 */
    public void setRate(double perSecond) {
        interval = Math.max(1, (long) (SECOND / perSecond));
    }

    /** Takes a permit for one message and returns zero, or returns the time until there is one. */
    public Duration acquire(long nowNanos) {
        return interval == 0 ? Duration.ZERO : acquireOne(nowNanos);
    }

    /** Gives back a permit that was acquired and not used. */
    public synchronized void release() {
        next -= interval;
    }

    /** Counts a message that is already sent, and returns the time until the next one may follow. */
    public synchronized Duration charge(long nowNanos) {
        if (!acquireOne(nowNanos).isZero()) {
            next += interval;
        }
        return Duration.ofNanos(Math.max(0, next - nowNanos));
    }

    private synchronized Duration acquireOne(long nowNanos) {
        long earliest = nowNanos - BURST;
        if (!begun || next - earliest < 0) {
            begun = true;
            next = earliest;
        }
        if (next - nowNanos > 0) {
            return Duration.ofNanos(next - nowNanos);
        }
        next += interval;
        return Duration.ZERO;
    }
}
