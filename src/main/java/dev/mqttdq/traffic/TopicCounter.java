package dev.mqttdq.traffic;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.response.TopicCounts;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Finds the heaviest topics by bytes and by messages in fixed memory, with the Space-Saving algorithm and eviction in
 * batches. Counts are exact up to {@value #CAPACITY} topics. Beyond that, a count is too low by at most the reported
 * error, which is at most 1/{@value #KEPT} of the total. Thread-safe.
 */
final class TopicCounter implements Consumer<ApplicationMessage> {

    static final int CAPACITY = 1_024;

    /** The number of topics that survive an eviction, in each of the two rankings: by bytes and by messages. */
    static final int KEPT = CAPACITY / 4;

    /** Longer topics are counted by their beginning. */
    private static final int MAX_TOPIC_CHARS = 256;

    private final Instant since;
    private final Map<String, TopicCount> entries = new HashMap<>();
    private long messages;
    private long bytes;

    /** Upper bounds for the traffic of any topic that has no entry. */
    private long errorMessages;

    private long errorBytes;

    private static final class TopicCount {
        /** The traffic that the topic may have had before it got this entry. */
        final long missedMessages;

        final long missedBytes;
        long messages;
        long bytes;

        TopicCount(long missedMessages, long missedBytes) {
            this.missedMessages = missedMessages;
            this.missedBytes = missedBytes;
        }

        long maxMessages() {
            return messages + missedMessages;
        }

        long maxBytes() {
            return bytes + missedBytes;
        }
    }

    TopicCounter(Instant since) {
        this.since = since;
    }

    @Override
    public void accept(ApplicationMessage message) {
        String topic = message.topic();
        long size = topic.getBytes(StandardCharsets.UTF_8).length + (long) message.payload().length;
        add(topic.length() <= MAX_TOPIC_CHARS ? topic : shortened(topic), size);
    }

    private static String shortened(String topic) {
        return topic.substring(0, MAX_TOPIC_CHARS - (Character.isLowSurrogate(topic.charAt(MAX_TOPIC_CHARS)) ? 1 : 0))
                + "…";
    }

    private synchronized void add(String topic, long size) {
        TopicCount entry = entries.get(topic);
        if (entry == null) {
            if (entries.size() == CAPACITY) {
                evict();
            }
            entry = new TopicCount(errorMessages, errorBytes);
            entries.put(topic, entry);
        }
        entry.messages++;
        entry.bytes += size;
        messages++;
        bytes += size;
    }

    /**
     * Removes the topics with the least traffic. It frees at least half of the entries, so that the cost of sorting is
     * spread over many messages.
     */
    private void evict() {
        errorMessages = Math.max(errorMessages, threshold(TopicCount::maxMessages));
        errorBytes = Math.max(errorBytes, threshold(TopicCount::maxBytes));
        entries.values().removeIf(entry -> entry.maxMessages() <= errorMessages && entry.maxBytes() <= errorBytes);
    }

    private long threshold(ToLongFunction<TopicCount> weight) {
        long[] weights = entries.values().stream().mapToLong(weight).toArray();
        Arrays.sort(weights);
        return weights[CAPACITY - KEPT - 1];
    }

    synchronized TopicCounts counts() {
        List<TopicCounts.Topic> topics = new ArrayList<>(entries.size());
        entries.forEach((topic, entry) -> topics.add(new TopicCounts.Topic(topic, entry.messages, entry.bytes)));
        return new TopicCounts(since, messages, bytes, errorMessages, errorBytes, topics);
    }
}
