package dev.mqttdq.egress.flow;

import java.time.Duration;

/**
 * Sizes the in-flight window of a link from its delivery rate and minimum round-trip time, in the manner of BBR. The
 * window is twice the bandwidth-delay product, and larger while no queue has formed. It is periodically reduced below
 * the product to measure the round-trip time again. Not thread-safe; times are monotonic nanoseconds.
 */
final class WindowController {

    private static final double SECOND = 1e9;

    /** This is less than a second of a 64 kbit/s link. */
    static final long INITIAL_BYTES = 7_000;

    private static final double GROWTH_GAIN = 2.8;
    private static final double STEADY_GAIN = 2;
    private static final double PROBE_GAIN = 0.75;
    private static final double STILL_DRAINING = 0.9;

    /**
     * Extra time that the window covers beyond the round trips, for scheduling delays and batched acknowledgements.
     * Those dominate on short links.
     */
    private static final long HEADROOM = Duration.ofMillis(100).toNanos();

    /**
     * The cap on the headroom, which applies above 40 Mbit/s. More would only keep messages in memory until they
     * outlive the garbage collector's young generation.
     */
    private static final long MAX_HEADROOM_BYTES = 512 << 10;

    private static final long MIN_RATE_PERIOD = Duration.ofMillis(500).toNanos();
    private static final long MIN_PROBE_INTERVAL = Duration.ofSeconds(10).toNanos();
    private static final int ROUND_TRIPS_PER_PROBE = 20;

    private enum Phase {
        /** There is no recent measurement. */
        INITIAL,
        GROWING,
        STEADY,
        PROBING,
        /** The link's queue is empty only because the probe has reduced the window, so that is no reason to grow. */
        REFILLING
    }

    private Phase phase = Phase.INITIAL;
    private long minRtt;
    private long minRttAt;
    private long roundStart;
    private long minRttAtRoundStart;
    private long roundMinRtt;
    private long lastAck;

    /** The highest rates, in bytes per second, of this period and the previous one. */
    private double rate;

    private double previousRate;
    private long ratePeriodStart;

    /**
     * Records an acknowledgement.
     *
     * @param deliveredBytes acknowledged on the whole link since this message was sent, including the message
     */
    void acknowledged(long deliveredBytes, long sentAt, long rtt, long now) {
        if (phase == Phase.INITIAL) {
            minRtt = rtt;
            minRttAt = now;
            rate = 0;
            previousRate = 0;
            ratePeriodStart = now;
            startRound(Phase.GROWING, now);
        }
        lastAck = now;
        if (phase == Phase.PROBING || phase == Phase.REFILLING) {
            ratePeriodStart = now;
        } else if (now - ratePeriodStart > Math.max(MIN_RATE_PERIOD, 2 * minRtt)) {
            previousRate = rate;
            rate = 0;
            ratePeriodStart = now;
        }
        rate = Math.max(rate, deliveredBytes * SECOND / Math.max(1, now - sentAt));
        roundMinRtt = Math.min(roundMinRtt, rtt);
        minRtt = Math.min(minRtt, rtt);
        if (sentAt - roundStart >= (phase == Phase.PROBING || phase == Phase.REFILLING ? minRtt / 2 + HEADROOM : 0)) {
            finishRound(now);
        } else if (phase == Phase.GROWING && rtt - minRtt > (minRtt + HEADROOM) / 2) {
            startRound(Phase.STEADY, now);
        }
    }

    private void finishRound(long now) {
        if (phase == Phase.PROBING) {
            // A clearly lower time means that the queue may not be empty yet.
            boolean draining = roundMinRtt < STILL_DRAINING * minRttAtRoundStart;
            minRtt = roundMinRtt;
            minRttAt = now;
            startRound(draining ? Phase.PROBING : Phase.REFILLING, now);
        } else if (phase != Phase.REFILLING && roundMinRtt - minRtt < (minRtt + HEADROOM) / 4) {
            startRound(Phase.GROWING, now);
        } else {
            startRound(now - minRttAt > probeInterval() ? Phase.PROBING : Phase.STEADY, now);
        }
    }

    private void startRound(Phase next, long now) {
        phase = next;
        roundStart = now;
        minRttAtRoundStart = minRtt;
        roundMinRtt = Long.MAX_VALUE;
    }

    private long probeInterval() {
        return Math.max(MIN_PROBE_INTERVAL, ROUND_TRIPS_PER_PROBE * minRtt);
    }

    /**
     * Records that nothing is in flight. After a long pause or an outage, the measurements start over, because the link
     * may be a different one.
     */
    void idle(long now) {
        if (now - lastAck > probeInterval()) {
            phase = Phase.INITIAL;
        }
    }

    /** The measured delivery rate; 0 before the first acknowledgement. */
    double bytesPerSecond() {
        return Math.max(rate, previousRate);
    }

    /** False after a long pause, when the link may be a different one. */
    boolean isRateRecent() {
        return phase != Phase.INITIAL;
    }

    long windowBytes() {
        long steady =
                Math.min(bytesIn(STEADY_GAIN * minRtt + HEADROOM), bytesIn(STEADY_GAIN * minRtt) + MAX_HEADROOM_BYTES);
        return switch (phase) {
            case INITIAL -> INITIAL_BYTES;
            case GROWING -> Math.max(INITIAL_BYTES, Math.max(steady, bytesIn(GROWTH_GAIN * minRtt)));
            case STEADY, REFILLING -> steady;
            case PROBING -> bytesIn(PROBE_GAIN * minRtt);
        };
    }

    private long bytesIn(double nanos) {
        return (long) (bytesPerSecond() * nanos / SECOND);
    }
}
