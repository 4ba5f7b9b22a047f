package dev.mqttdq.store;

import dev.mqttdq.message.Labelled;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;

/** Why a bridge or message queue dropped or dead-lettered a message. */
public enum DropReason implements Labelled {
    /** The partition was over {@code max_total_bytes} and this was its oldest message. */
    OVERFLOW,
    /** Its Message Expiry Interval ran out while it was queued. */
    EXPIRED,
    /** {@code max_publish_retries} attempts failed. */
    RETRIES_EXHAUSTED,
    /** A poison message: the remote repeatedly closed the connection on receiving it. */
    HUNG_UP,
    /** It is larger than the remote's Maximum Packet Size. */
    PACKET_TOO_LARGE,
    /** Its remote topic is not a valid topic name. */
    INVALID_TOPIC,
    /** It exceeds the maximum size of a stored message. */
    TOO_LARGE,
    /** It was in a file that could not be read. */
    CORRUPT,
    /** It was forwarded {@code max_hops} times before: it came back in a loop. */
    LOOP,
    /** Its bridge was disabled; it is still on disk, in an orphaned queue with a dated name. */
    PURGED,
    /** Its bridge uses another directory now; it is still on disk, in the orphaned queue. */
    ORPHANED,
    /** It arrived with QoS 0 while the remote was disconnected, and was not stored ({@code queue.store_qos0}). */
    OFFLINE,
    /** A newer message of its topic arrived before {@code topic_interval_ms} had passed. */
    TOPIC_INTERVAL,
    /** A newer message with the same key, or of the same topic, was stored before this one was sent. */
    REPLACED,
    /** It is older than {@code queue.max_age}, or the retention period of its message queue. */
    TOO_OLD,
    /** The queue holds more messages or bytes than its limits, and this was the oldest that was not sent. */
    LIMIT,
    /** Its group holds more messages than its limit, and this was the oldest that was not sent. */
    GROUP_LIMIT,
    /** It was rejected {@code max_deliveries} times. */
    MAX_DELIVERIES,
    /** Its key could not be computed, and it was not stored. */
    KEY_FAILED,
    /** An operator deleted it, or its message queue. */
    DELETED,
    /** The source broker delivered it with a topic that matches no configured filter. */
    UNMATCHED,
    /** Its properties could not be decoded. */
    MALFORMED,
    /** A bridge with {@code unbatch} received a batch that is damaged, too large or of an unknown format. */
    INVALID_BATCH,
    /** Its Message Expiry Interval ran out only because the system clock stepped. */
    CLOCK_STEP,
    /** It was still queued when {@code exclude_topic} excluded its topic. */
    EXCLUDED,
    /** The source held it for a filter that was removed, and that has moved to no other bridge. */
    FILTER_REMOVED,
    /** An operator removed it after saving it in an export. */
    EXPORTED;

    private static final List<DropReason> OF_BRIDGES =
            List.copyOf(EnumSet.complementOf(EnumSet.of(LIMIT, GROUP_LIMIT, MAX_DELIVERIES, KEY_FAILED)));

    /** Whether it loses no message, or a setting, a publisher or an operator asked for it. */
    public boolean isIntended() {
        return switch (this) {
            case EXPIRED,
                    PURGED,
                    FILTER_REMOVED,
                    ORPHANED,
                    DELETED,
                    EXPORTED,
                    REPLACED,
                    TOO_OLD,
                    OFFLINE,
                    TOPIC_INTERVAL -> true;
            default -> false;
        };
    }

    /** Whether the message becomes a dead letter, without a setting that asks for it. */
    public boolean makesDeadLetter() {
        return switch (this) {
            case HUNG_UP,
                    CLOCK_STEP,
                    EXCLUDED,
                    RETRIES_EXHAUSTED,
                    INVALID_TOPIC,
                    INVALID_BATCH,
                    PACKET_TOO_LARGE,
                    MAX_DELIVERIES -> true;
            default -> false;
        };
    }

    /** Whether one of the {@link QueueLimits} removed the message. */
    public boolean isEviction() {
        return this == LIMIT || this == GROUP_LIMIT || this == TOO_OLD;
    }

    /** The reasons that apply to bridges, in order. */
    public static List<DropReason> ofBridges() {
        return OF_BRIDGES;
    }

    /** Reverses {@link #label}. */
    public static DropReason ofLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }
}
