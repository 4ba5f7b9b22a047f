package dev.mqttdq.mqtt;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outgoing topic aliases of one connection. An alias is reassigned only when its topic has fallen out of use: with more topics
 * than aliases, plain LRU would evict each one just before it is needed.
 */
final class TopicAliases {

    private static final int MAX_ALIASES = 1_024;
    private static final int MAX_TOPIC_LENGTH = 512;
    private static final int UNUSED_AFTER_MESSAGES = 10_000;

    /** The property, and one more byte in each of two length fields. */
    private static final int MAX_OVERHEAD = 5;

    static final class Alias {
        private final int number;
        private boolean established;
        private long lastUsed;

        private Alias(int number) {
            this.number = number;
        }

        int number() {
            return number;
        }

        /** Whether the topic may be omitted. */
        boolean isEstablished() {
            return established;
        }

        void establish() {
            established = true;
        }
    }

    private final int capacity;
    private final long maxPacketSize;
    private final Map<String, Alias> leastRecentFirst = new LinkedHashMap<>(16, 0.75f, true);
    private long messages;

    TopicAliases(int topicAliasMaximum, long maxPacketSize) {
        capacity = Math.min(MAX_ALIASES, topicAliasMaximum);
        this.maxPacketSize = maxPacketSize;
    }

    /** The alias to send with this message, or null. */
    @Nullable
    Alias of(OutboundPublish publish) {
        String topic = publish.topic();
        if (capacity == 0
                || topic.length() <= MAX_OVERHEAD
                || topic.length() > MAX_TOPIC_LENGTH
                || publish.packetSize() + MAX_OVERHEAD > maxPacketSize) {
            return null;
        }
        messages++;
        Alias alias = leastRecentFirst.get(topic);
        if (alias == null) {
            int number = freeNumber();
            if (number == 0) {
                return null;
            }
            alias = new Alias(number);
            leastRecentFirst.put(topic, alias);
        }
        alias.lastUsed = messages;
        return alias;
    }

    private int freeNumber() {
        if (leastRecentFirst.size() < capacity) {
            return leastRecentFirst.size() + 1;
        }
        Iterator<Alias> aliases = leastRecentFirst.values().iterator();
        Alias oldest = aliases.next();
        if (messages - oldest.lastUsed < UNUSED_AFTER_MESSAGES) {
            return 0;
        }
        aliases.remove();
        return oldest.number;
    }
}
