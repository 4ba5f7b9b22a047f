package dev.mqttdq.store.index;

import dev.mqttdq.store.BacklogExpiry;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the rate at which no message of a backlog expires: the highest <i>n</i> divided by the remaining lifetime of
 * the <i>n</i>-th message. To bound its memory, it groups the messages by periods of their expiry times. Not
 * thread-safe.
 */
final class ExpiryForecast {

    private static final int MAX_PERIODS = 2_048;

    /** Otherwise a backlog whose oldest messages keep expiring would demand an unlimited rate. */
    private static final long MIN_LIFETIME_MILLIS = 1_000;

    /** The messages that expire in one period. */
    private static final class Period {
        long messages;
        long endOffset;

        void add(long count, long end) {
            messages += count;
            endOffset = Math.max(endOffset, end);
        }
    }

    /** By their start time. */
    private TreeMap<Long, Period> periods = new TreeMap<>();

    private long periodMillis = 250;

    /** Expired messages stay in the queue until they are read, but take no time to send. */
    private Period expired = new Period();

    // The highest rate holds until its messages are gone. Otherwise it would fall as fast as they leave.
    private double peakRate;
    private long peakEndOffset;
    private long peakUntilMillis;

    void add(long offset, long expiresAtMillis, long nowMillis) {
        if (expiresAtMillis <= nowMillis) {
            expired.add(1, offset + 1);
            return;
        }
        periodOf(expiresAtMillis).add(1, offset + 1);
        if (periods.size() > MAX_PERIODS) {
            expire(nowMillis);
        }
        while (periods.size() > MAX_PERIODS) {
            doublePeriods();
        }
    }

    private Period periodOf(long millis) {
        return periods.computeIfAbsent(millis - Math.floorMod(millis, periodMillis), start -> new Period());
    }

    private void doublePeriods() {
        Map<Long, Period> shorter = periods;
        periods = new TreeMap<>();
        periodMillis *= 2;
        shorter.forEach((start, period) -> periodOf(start).add(period.messages, period.endOffset));
    }

    private void expire(long nowMillis) {
        Map<Long, Period> ended = periods.headMap(nowMillis - periodMillis, true);
        ended.values().forEach(period -> expired.add(period.messages, period.endOffset));
        ended.clear();
    }

    /**
     * @param firstOffset all messages before it are settled
     * @param queued the number of unsettled messages
     */
    BacklogExpiry at(long nowMillis, long firstOffset, long queued) {
        expire(nowMillis);
        periods.values().removeIf(period -> period.endOffset <= firstOffset);
        if (expired.endOffset <= firstOffset) {
            expired = new Period();
        }
        if (peakEndOffset <= firstOffset || peakUntilMillis <= nowMillis) {
            peakRate = 0;
        }
        periods.forEach((start, period) -> {
            long position = Math.min(queued, unexpiredBefore(period.endOffset, firstOffset));
            long lifetime = Math.max(start - nowMillis, Math.max(periodMillis, MIN_LIFETIME_MILLIS));
            double rate = position * 1000.0 / lifetime;
            if (rate > peakRate) {
                peakRate = rate;
                peakEndOffset = period.endOffset;
                peakUntilMillis = start + periodMillis;
            }
        });
        return periods.isEmpty() ? BacklogExpiry.NEVER : new BacklogExpiry(peakRate, periods.firstKey() - nowMillis);
    }

    private long unexpiredBefore(long endOffset, long firstOffset) {
        long expiredOffsets = endOffset < expired.endOffset ? 0 : Math.max(0, expired.endOffset - firstOffset);
        return endOffset - firstOffset - Math.min(expired.messages, expiredOffsets);
    }
}
