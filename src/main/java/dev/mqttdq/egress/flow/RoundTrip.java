package dev.mqttdq.egress.flow;

import java.time.Duration;

/** The time from sending a message to its acknowledgement, on one connection. Belongs to the connector's loop. */
public final class RoundTrip {

    private static final long QUEUEING_THRESHOLD_NANOS = Duration.ofMillis(20).toNanos();
    private static final long LONG_NANOS = Duration.ofMillis(250).toNanos();
    private static final int SMOOTHING = 8;

    private long smoothedNanos;
    private long minNanos = Long.MAX_VALUE;

    void measured(long nanos) {
        smoothedNanos = smoothedNanos == 0 ? nanos : smoothedNanos + (nanos - smoothedNanos) / SMOOTHING;
        minNanos = Math.min(minNanos, nanos);
    }

    /** The recent average, which includes queueing; 0 before the first acknowledgement. */
    long nanos() {
        return smoothedNanos;
    }

    /**
     * Whether this time is too short for a response from the remote. It is always false on a link with a short round
     * trip, where scheduling delays distort the measurement.
     */
    public boolean isLongerThan(long nanos) {
        return minNanos != Long.MAX_VALUE && minNanos >= LONG_NANOS && nanos < minNanos - minNanos / 10;
    }

    /** Whether messages queue up on the way, so that a larger window would not help. */
    boolean isCongested() {
        return smoothedNanos - minNanos > minNanos / 2 + QUEUEING_THRESHOLD_NANOS;
    }
}
