package dev.mqttdq.egress.flow;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Records when a retained message was last sent on each topic, for a cloud provider that requires an interval between
 * them. Beyond 50,000 topics the oldest entries are evicted, and the next message of such a topic may be sent too
 * early.
 *
 * <p>Belongs to the connector's loop.
 */
public final class TopicIntervals {

    private static final int MAX_TOPICS = 50_000;

    /** The time at which each topic was last sent, oldest first, on the loop's clock. */
    private final Map<String, Long> sentAt = new LinkedHashMap<>();

    /** Nanoseconds until the topic may be published again; zero or less if it may be now. */
    public long remaining(String topic, Duration interval, long now) {
        Long sent = interval.isZero() ? null : sentAt.get(topic);
        return sent == null ? 0 : sent + interval.toNanos() - now;
    }

    public void sent(String topic, Duration interval, long now) {
        Iterator<Long> first = sentAt.values().iterator();
        while (first.hasNext()) {
            boolean isOver = now - first.next() >= interval.toNanos();
            if (!isOver && sentAt.size() < MAX_TOPICS) {
                break;
            }
            first.remove();
        }
        if (!interval.isZero()) {
            // Moves the topic to the end of the order.
            sentAt.remove(topic);
            sentAt.put(topic, now);
        }
    }
}
