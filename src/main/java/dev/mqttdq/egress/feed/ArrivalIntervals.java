package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.flow.SharedLimit;
import dev.mqttdq.store.StoredMessage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@code topic_interval_ms} to the messages of a partition as they are read, by their arrival times. The first
 * message of a topic begins an interval, and passes. The latest of the others is <em>held</em>, until a newer one
 * replaces it or the interval ends. A message is only ever dropped for a later one of its topic. Belongs to the
 * connector's loop.
 *
 * <p>The intervals survive a <em>rewind</em>, which returns the messages to the store after a lost connection.
 * Otherwise each reconnect would send one more message per topic.
 */
final class ArrivalIntervals {

    private static final long NONE = -1;

    record Held(String topic, long offset, int weight) {}

    private static final class Interval {
        final String topic;
        final long startMillis;

        @Nullable
        Held held;

        /** The offset of a held message that is back in the store, and is held again when it is read. */
        long returnedOffset = NONE;

        Interval(String topic, long startMillis) {
            this.topic = topic;
            this.startMillis = startMillis;
        }
    }

    private final Consumer<Held> drop;
    private final Consumer<Held> send;

    /**
     * Further topics pass without an interval. Held messages must never make the {@link PartitionFeed} stop reading,
     * because no interval would end then.
     */
    private final SharedLimit.Share topicLimit;

    private final Map<String, Interval> byTopic = new HashMap<>();
    private final NavigableSet<Interval> byStart =
            new TreeSet<>(Comparator.<Interval>comparingLong(interval -> interval.startMillis)
                    .thenComparing(interval -> interval.topic));

    /** The highest offset that has been read. A message that is read again has passed before, or was held. */
    private long lastOffset = NONE;

    private int heldCount;

    ArrivalIntervals(Consumer<Held> drop, Consumer<Held> send, SharedLimit.Share topicLimit) {
        this.topicLimit = topicLimit;
        this.drop = drop;
        this.send = send;
    }

    /** The number of held messages. */
    int size() {
        return heldCount;
    }

    /** Returns whether the message is held. Otherwise it is sent. */
    boolean hold(StoredMessage stored, long intervalMillis) {
        if (stored.origin().isOutOfOrder()) {
            return false;
        }
        String topic = stored.message().topic();
        long arrival = stored.message().arrivedAtMillis();
        boolean isNew = stored.offset() > lastOffset;
        if (isNew) {
            lastOffset = stored.offset();
            endIfClockWentBack(arrival, intervalMillis);
            // End intervals one interval late. A topic that publishes regularly then replaces its held message first,
            // which saves reading that message again.
            endUntil(arrival - intervalMillis, intervalMillis);
        }
        Interval current = byTopic.get(topic);
        if (current != null && current.held != null && current.held.offset < stored.offset()) {
            release(current, drop);
        }
        if (current != null && belongsTo(current, stored, isNew, intervalMillis)) {
            current.held = new Held(topic, stored.offset(), stored.message().weight());
            current.returnedOffset = NONE;
            heldCount++;
            return true;
        }
        if (isNew) {
            begin(topic, arrival);
        }
        return false;
    }

    private static boolean belongsTo(Interval interval, StoredMessage stored, boolean isNew, long intervalMillis) {
        if (isNew) {
            return stored.message().arrivedAtMillis() < interval.startMillis + intervalMillis;
        }
        return stored.offset() == interval.returnedOffset;
    }

    private void begin(String topic, long startMillis) {
        Interval ended = byTopic.remove(topic);
        if (ended != null) {
            byStart.remove(ended);
        }
        topicLimit.use(byTopic.size());
        if (byTopic.size() < topicLimit.limit()) {
            Interval interval = new Interval(topic, startMillis);
            byTopic.put(topic, interval);
            byStart.add(interval);
        }
    }

    /**
     * Ends the intervals that have passed by the current time. Call it when all messages have been read, so that no
     * later arrival time ends them.
     */
    void caughtUp(long nowMillis, long intervalMillis) {
        endIfClockWentBack(nowMillis, intervalMillis);
        endUntil(nowMillis, intervalMillis);
    }

    /** Ends all intervals if the clock was set back. Otherwise no topic would be sent until the clock has caught up. */
    private void endIfClockWentBack(long millis, long intervalMillis) {
        if (!byStart.isEmpty() && byStart.last().startMillis > millis + intervalMillis) {
            endAll();
        }
    }

    /**
     * Ends the intervals up to this time. A held message is sent at the end of its interval, and begins the next one.
     */
    private void endUntil(long millis, long intervalMillis) {
        while (!byStart.isEmpty() && byStart.first().startMillis + intervalMillis <= millis) {
            Interval ended = byStart.first();
            byStart.remove(ended);
            byTopic.remove(ended.topic);
            if (ended.held != null) {
                begin(ended.topic, ended.startMillis + intervalMillis);
                release(ended, send);
            }
        }
        topicLimit.use(byTopic.size());
    }

    /** Sends all held messages. */
    void endAll() {
        byStart.forEach(interval -> release(interval, send));
        byStart.clear();
        byTopic.clear();
        topicLimit.use(0);
    }

    void close() {
        topicLimit.close();
    }

    /** Records that all held messages have returned to the store. Each is held again when it is read. */
    void rewound() {
        if (heldCount > 0) {
            byStart.forEach(interval -> release(interval, held -> interval.returnedOffset = held.offset));
        }
    }

    /** Gives up the held messages of these topics. The action must return each to the store. */
    void giveBack(Predicate<String> topics, Consumer<Held> action) {
        for (Interval interval : byStart) {
            if (interval.held != null && topics.test(interval.topic)) {
                release(interval, action.andThen(held -> interval.returnedOffset = held.offset));
            }
        }
    }

    private void release(Interval interval, Consumer<Held> action) {
        Held held = interval.held;
        if (held != null) {
            interval.held = null;
            heldCount--;
            action.accept(held);
        }
    }
}
