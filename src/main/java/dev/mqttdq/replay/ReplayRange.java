package dev.mqttdq.replay;

import dev.mqttdq.message.TopicFilter;

/**
 * Selects the kept messages that were received or delivered within a period. After an outage those times differ, and an
 * operator may know either.
 *
 * @param fromMillis the start of the period, inclusive, by the clock that stamps the messages
 * @param toMillis the end of the period, exclusive
 * @param topic matches source topics; here {@code #} also matches those that start with {@code $}
 */
public record ReplayRange(long fromMillis, long toMillis, TopicFilter topic) {

    boolean contains(DeliveredMessages.DeliveredMessage entry) {
        return (contains(entry.message().arrivedAtMillis()) || contains(entry.deliveredAtMillis()))
                && (topic.value().equals("#") || topic.matches(entry.message().topic()));
    }

    private boolean contains(long millis) {
        return fromMillis <= millis && millis < toMillis;
    }
}
