package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.flow.DrainPace;
import java.util.HashMap;
import java.util.Map;

/**
 * The partitions of one connector that are <i>paced</i>: they send a backlog at the rate of the {@link DrainPace}. The
 * others are not delayed. A partition stays paced until it is empty, because the newest part of its backlog would
 * otherwise leave as one burst. Belongs to the connector's loop.
 */
final class PacedFeeds {

    private final DrainPace pace;

    /** When each may send its next message. */
    private final Map<PartitionFeed, Long> dueAtNanos = new HashMap<>();

    PacedFeeds(DrainPace pace) {
        this.pace = pace;
    }

    /** Paces a feed until it is empty, whatever the age of its messages. */
    void add(PartitionFeed feed, long nowNanos) {
        dueAtNanos.put(feed, nowNanos);
    }

    boolean contains(PartitionFeed feed) {
        return dueAtNanos.containsKey(feed);
    }

    boolean mustWait(PartitionFeed feed, long nowNanos) {
        Long due = dueAtNanos.get(feed);
        return due != null && due - nowNanos > 0;
    }

    void sent(PartitionFeed feed, long ageMillis, long nowNanos) {
        boolean paced = contains(feed);
        boolean isYoung = ageMillis < DrainPace.LIVE_MILLIS;
        boolean mayBeBacklog = isYoung && pace.isSourceBacklogArriving(nowNanos);
        if (mayBeBacklog && feed.isFilledTo(0.5)) {
            // Pacing stops, because the source broker's backlog could overflow the partition before the pace has risen
            // to match it.
            dueAtNanos.remove(feed);
        } else if (paced || !isYoung || mayBeBacklog) {
            long wait = pace.charge(feed.queue(), nowNanos).toNanos();
            if (paced || wait > 0) {
                dueAtNanos.put(feed, nowNanos + wait);
            }
        }
    }

    /** Ends the pacing of the feeds that have caught up, and returns the time until the first waiting one is due. */
    long nanosUntilDue(long nowNanos) {
        if (dueAtNanos.isEmpty()) {
            return 0;
        }
        dueAtNanos
                .entrySet()
                .removeIf(entry ->
                        entry.getValue() - nowNanos <= 0 && !entry.getKey().hasUnparked());
        return dueAtNanos.values().stream()
                .mapToLong(due -> due - nowNanos)
                .filter(wait -> wait > 0)
                .min()
                .orElse(0);
    }

    void clear() {
        dueAtNanos.clear();
    }
}
