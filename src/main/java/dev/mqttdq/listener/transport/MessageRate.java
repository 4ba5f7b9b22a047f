package dev.mqttdq.listener.transport;

import java.util.concurrent.TimeUnit;

/** Counts messages, and estimates their rate over the last ten seconds. Not thread-safe. */
public final class MessageRate {

    private static final int PERIOD_SECONDS = 10;
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(PERIOD_SECONDS);

    private long total;
    private int period;
    private int inPeriod;
    private int inPreviousPeriod;

    public void count(long nowNanos) {
        advance(nowNanos);
        total++;
        inPeriod++;
    }

    public long total() {
        return total;
    }

    public double perSecond(long nowNanos) {
        advance(nowNanos);
        double shareOfPrevious = 1 - (double) Math.floorMod(nowNanos, PERIOD_NANOS) / PERIOD_NANOS;
        return (double) Math.round(inPeriod + inPreviousPeriod * shareOfPrevious) / PERIOD_SECONDS;
    }

    private void advance(long nowNanos) {
        int now = (int) Math.floorDiv(nowNanos, PERIOD_NANOS);
        if (now != period) {
            inPreviousPeriod = now == period + 1 ? inPeriod : 0;
            inPeriod = 0;
            period = now;
        }
    }
}
