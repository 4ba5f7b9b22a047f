package dev.mqttdq.egress.flow;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * When a message of each topic last went out, for as long as {@code topic_interval_ms} wants to know it. Of more than 50,000 topics
 * the first are forgotten, whose next message may then go too early.
 *
 * <p>Belongs to the loop of the connector.
 */
public final class TopicIntervals {

    private static final int MOST_TOPICS = 50_000;

    /** In the order of sending, on the loop's clock. */
    private final Map<String, Long> sentAt = new LinkedHashMap<>();

    /** For how long no message of this topic is to go, in nanoseconds; nothing or less where one may now. */
    public long wait(String topic, Duration interval, long now) {
        Long sent = interval.isZero() ? null : sentAt.get(topic);
        return sent == null ? 0 : sent + interval.toNanos() - now;
    }

    /** A message goes out. */
    public void sent(String topic, Duration interval, long now) {
        Iterator<Long> first = sentAt.values().iterator();
        while (first.hasNext()) {
            boolean isOver = now - first.next() >= interval.toNanos();
            if (!isOver && sentAt.size() < MOST_TOPICS) {
                break;
            }
            first.remove();
        }
        if (!interval.isZero()) {
            // Behind all others.
            sentAt.remove(topic);
            sentAt.put(topic, now);
        }
    }

    /** It did not arrive, as far as is known. */
    public void notTaken(String topic) {
        sentAt.remove(topic);
    }
}
