package dev.mqttdq.message;

/**
 * Which partition a topic belongs to. The result is part of the stored layout: it is the same in every version, on
 * every machine.
 *
 * <p>{@code h = } {@link String#hashCode()} (whose formula the Java platform fixes), mixed by the finalizer of
 * MurmurHash3 so that topics differing in one digit spread; then {@code floorMod(h, partitions)}.
 *
 * <p>Sparkplug numbers all messages of an edge node in one sequence. Of a topic
 * {@code [<prefix>/]spBv1.0/<group>/<type>/<node>[/<device>]}, the hash therefore leaves out the type and the device.
 */
public final class TopicHash {

    /** The first level of a Sparkplug B topic, with its separator. */
    public static final String SPARKPLUG = "spBv1.0/";

    private TopicHash() {}

    /** A number in {@code [0, partitions)}; {@code partitions} is at least 1. */
    public static int partition(String topic, int partitions) {
        int h = key(topic).hashCode();
        h ^= h >>> 16;
        h *= 0x85ebca6b;
        h ^= h >>> 13;
        h *= 0xc2b2ae35;
        h ^= h >>> 16;
        return Math.floorMod(h, partitions);
    }

    private static String key(String topic) {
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
}
