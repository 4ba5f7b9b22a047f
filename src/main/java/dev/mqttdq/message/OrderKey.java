package dev.mqttdq.message;

/**
 * Defines which messages of a bridge keep their order: those of one topic, those of one Sparkplug edge node, or all if
 * the bridge has one partition.
 *
 * <p>Sparkplug numbers all messages of an edge node in one sequence. The key of a topic
 * {@code [<prefix>/]spBv1.0/<group>/<type>/<node>[/<device>]} therefore leaves out the type and the device.
 */
public final class OrderKey {

    /** The first level of a Sparkplug B topic, with its separator. */
    public static final String SPARKPLUG = "spBv1.0/";

    /** The key that all messages of a single partition share. No topic is empty. */
    public static final String ALL = "";

    private OrderKey() {}

    /** Whether a bridge with this many partitions keeps the order across all topics. */
    public static boolean coversAllTopics(int partitions) {
        return partitions == 1;
    }

    /**
     * The order key of a topic: the topic itself or, for Sparkplug, the part that names its edge node. The key selects
     * the stored partition, so it must stay the same in every release.
     */
    public static String of(String topic) {
        int start = topic.indexOf(SPARKPLUG);
        if (start < 0 || (start > 0 && topic.charAt(start - 1) != '/')) {
            return topic;
        }
        int groupEnd = topic.indexOf('/', start + SPARKPLUG.length());
        int typeEnd = groupEnd < 0 ? -1 : topic.indexOf('/', groupEnd + 1);
        if (typeEnd < 0) {
            return topic;
        }
        int nodeEnd = topic.indexOf('/', typeEnd + 1);
        return topic.substring(0, groupEnd) + topic.substring(typeEnd, nodeEnd < 0 ? topic.length() : nodeEnd);
    }

    /**
     * The partition of a topic, in {@code [0, partitions)}. It is part of the stored layout, and the same on every
     * machine: the key's {@link String#hashCode()}, whose formula the Java platform fixes, mixed by the finalizer of
     * MurmurHash3 so that topics that differ in one digit spread.
     */
    public static int partition(String topic, int partitions) {
        int h = of(topic).hashCode();
        h ^= h >>> 16;
        h *= 0x85ebca6b;
        h ^= h >>> 13;
        h *= 0xc2b2ae35;
        h ^= h >>> 16;
        return Math.floorMod(h, partitions);
    }

    /**
     * Whether {@code live_first} may send the message before older ones of its key. A retained message may not, because
     * an older one would then overwrite it at the remote. Nor may a Sparkplug message, because the host application
     * would see a gap in the sequence.
     */
    public static boolean mayOvertake(ApplicationMessage message) {
        return !message.retain() && !isSparkplug(message.topic());
    }

    /** Whether the topic shares its key with the other topics of an edge node. */
    public static boolean isSparkplug(String topic) {
        return of(topic).length() != topic.length();
    }
}
