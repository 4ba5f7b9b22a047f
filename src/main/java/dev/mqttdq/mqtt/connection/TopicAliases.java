package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outgoing topic aliases of one connection. Once all are in use, a topic takes over the least recently used alias
 * only if it repeats and is twice as frequent as that alias's topic. With more topics than aliases, plain LRU would
 * evict each one just before it is needed.
 *
 * <p>Only an acknowledgement proves that the broker has read an alias. A broker over its quota may drop a QoS 0 message
 * first, and the alias would keep its previous topic. So QoS 0 messages use established aliases, and define none.
 */
final class TopicAliases {

    private static final int MAX_ALIASES = 1_024;
    private static final int MAX_TOPIC_LENGTH = 512;
    private static final int MAX_CANDIDATES = 256;
    /** Use counts are halved this often, so that topics that have fallen out of use lose their aliases. */
    private static final int HALF_LIFE_MESSAGES = 2_048;

    /** The most bytes that an alias adds to a packet: the property, and one more byte in each of two length fields. */
    private static final int MAX_OVERHEAD = 5;

    static final class Alias {
        private final int number;
        private boolean established;
        private int uses;

        private Alias(int number, int uses) {
            this.uses = uses;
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
    /** Use counts of recent topics without an alias, by hash code; a collision only misplaces an alias. */
    private final Map<Integer, Integer> candidates = new LinkedHashMap<>(16, 0.75f, true);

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
        if (++messages % HALF_LIFE_MESSAGES == 0) {
            leastRecentFirst.values().forEach(each -> each.uses /= 2);
            candidates.replaceAll((hash, uses) -> uses / 2);
        }
        Alias alias = leastRecentFirst.get(topic);
        boolean acknowledged = publish.qos() != Qos.AT_MOST_ONCE;
        if (alias != null) {
            alias.uses++;
            return acknowledged || alias.established ? alias : null;
        }
        if (!acknowledged) {
            return null;
        }
        alias = leastRecentFirst.size() < capacity ? new Alias(leastRecentFirst.size() + 1, 1) : takeOver(topic);
        if (alias != null) {
            leastRecentFirst.put(topic, alias);
        }
        return alias;
    }

    private @Nullable Alias takeOver(String topic) {
        int uses = candidates.merge(topic.hashCode(), 1, Integer::sum);
        if (candidates.size() > MAX_CANDIDATES) {
            candidates.remove(candidates.keySet().iterator().next());
        }
        Iterator<Alias> aliases = leastRecentFirst.values().iterator();
        Alias oldest = aliases.next();
        if (uses < 2 * Math.max(1, oldest.uses)) {
            return null;
        }
        aliases.remove();
        candidates.remove(topic.hashCode());
        return new Alias(oldest.number, uses);
    }
}
