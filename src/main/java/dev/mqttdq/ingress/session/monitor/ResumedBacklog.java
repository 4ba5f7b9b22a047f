package dev.mqttdq.ingress.session.monitor;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * Measures the burst that a resumed session delivers. Most brokers do not report that their queue for an offline client
 * overflowed; the only sign is a backlog as long as a common default limit. The burst ends when the rate is steady, and
 * its length is what has arrived beyond that rate. Belongs to the session's loop.
 */
public final class ResumedBacklog {

    private static final List<Integer> COMMON_LIMITS = List.of(1_000, 2_048);

    /** How far a burst may exceed a limit and still match it. This allows for messages that were in flight. */
    private static final int TOLERANCE = 150;

    private static final int QUIET_PER_SECOND = 25;

    /** Above this rate, the variation of live traffic hides the length of the burst. */
    private static final int MAX_LIVE_PER_SECOND = 500;

    /**
     * Amid live traffic, a burst is judged only within this time, because the error of the estimate grows with time.
     */
    private static final int MAX_LIVE_SECONDS = 15;

    private static final int STEADY_SECONDS = 3;

    private final Deque<Long> rates = new ArrayDeque<>();
    private long atDisconnect;
    private long previous;
    private long resumedAtNanos;
    private boolean measuring;

    /** @param received the total number of messages received so far, as in {@link #sample} */
    public void disconnected(long received) {
        atDisconnect = received;
        previous = received;
        measuring = false;
    }

    public void resumed(long nowNanos) {
        resumedAtNanos = nowNanos;
        rates.clear();
        measuring = true;
    }

    /**
     * Call once a second. Returns the limit that a burst matches when it ends, otherwise 0.
     *
     * @param estimate whether to judge a burst that live traffic follows, which is less reliable
     */
    public int sample(long received, long nowNanos, boolean estimate) {
        if (!measuring) {
            return 0;
        }
        rates.add(received - previous);
        previous = received;
        if (rates.size() < STEADY_SECONDS) {
            return 0;
        }
        LongSummaryStatistics recent = rates.stream().mapToLong(Long::longValue).summaryStatistics();
        rates.remove();
        if (recent.getMax() <= QUIET_PER_SECOND) {
            measuring = false;
            return limitNear(received - atDisconnect, 0);
        }
        double seconds = (nowNanos - resumedAtNanos) / 1e9;
        double rate = recent.getAverage();
        double variation = Math.max(QUIET_PER_SECOND, rate / 4);
        if (!estimate
                || seconds > MAX_LIVE_SECONDS
                || rate > MAX_LIVE_PER_SECOND
                || recent.getMax() - recent.getMin() > variation) {
            return 0;
        }
        // A backlog that arrives slowly is steady too, so only a match ends the measurement.
        int limit = limitNear(received - atDisconnect - rate * seconds, 2 * variation);
        measuring = limit == 0;
        return limit;
    }

    private static int limitNear(double backlog, double error) {
        return COMMON_LIMITS.stream()
                .filter(limit -> backlog + error >= limit && backlog <= limit + TOLERANCE)
                .findFirst()
                .orElse(0);
    }
}
