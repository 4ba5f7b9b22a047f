package dev.mqttdq.listener;

import java.util.concurrent.TimeUnit;

/** Counts messages, and estimates their rate over the last ten seconds. Not thread-safe. */
final class MessageRate {

    private static final int PERIOD_SECONDS = 10;
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(PERIOD_SECONDS);

    private long total;
    private long period;
    private long inPeriod;
    private long inPreviousPeriod;

    void count(long nowNanos) {
        advance(nowNanos);
        total++;
        inPeriod++;
    }

    long total() {
        return total;
    }

    double perSecond(long nowNanos) {
        advance(nowNanos);
        double shareOfPrevious = 1 - (double) Math.floorMod(nowNanos, PERIOD_NANOS) / PERIOD_NANOS;
        return (double) Math.round(inPeriod + inPreviousPeriod * shareOfPrevious) / PERIOD_SECONDS;
    }

    private void advance(long nowNanos) {
        long now = Math.floorDiv(nowNanos, PERIOD_NANOS);
        if (now != period) {
            inPreviousPeriod = now == period + 1 ? inPeriod : 0;
            inPeriod = 0;
            period = now;
        }
    }
}
