package dev.mqttdq.store;

import dev.mqttdq.message.Labelled;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Why a bridge or message queue dropped or dead-lettered a message. */
public enum DropReason implements Labelled {
    /** The partition was over {@code max_total_bytes} and this was its oldest message. */
    OVERFLOW,
    /** Its Message Expiry Interval ran out while it was queued. */
    EXPIRED(Trait.INTENDED, Trait.AGE),
    /** {@code max_publish_retries} attempts failed. */
    RETRIES_EXHAUSTED(Trait.DEAD_LETTER),
    /** A poison message: the remote repeatedly closed the connection on receiving it. */
    HUNG_UP(Trait.DEAD_LETTER),
    /** It is larger than the remote's Maximum Packet Size. */
    PACKET_TOO_LARGE(Trait.DEAD_LETTER),
    /** Its remote topic or its Response Topic is not a valid topic name. */
    INVALID_TOPIC(Trait.DEAD_LETTER),
    /** It exceeds the maximum size of a stored message. */
    TOO_LARGE,
    /** It was in a file that could not be read. */
    CORRUPT,
    /** It was already forwarded {@code max_hops} times, which indicates a loop. */
    LOOP,
    /** It arrived with QoS 0 while the remote was disconnected, and was not stored ({@code queue.store_qos0}). */
    OFFLINE(Trait.INTENDED),
    /** A newer message of its topic arrived before {@code topic_interval_ms} had passed. */
    TOPIC_INTERVAL(Trait.INTENDED),
    /** A newer message with the same key, or of the same topic, was stored before this one was sent. */
    REPLACED(Trait.INTENDED),
    /** It is older than {@code queue.max_age}, or than the retention period of its message queue. */
    TOO_OLD(Trait.INTENDED, Trait.AGE, Trait.EVICTION),
    /** The queue holds more messages or bytes than its limits, and this was the oldest that was not sent. */
    LIMIT(Trait.EVICTION, Trait.QUEUES_ONLY),
    /** Its group holds more messages than its limit, and this was the oldest that was not sent. */
    GROUP_LIMIT(Trait.EVICTION, Trait.QUEUES_ONLY),
    /** It was rejected {@code max_deliveries} times. */
    MAX_DELIVERIES(Trait.DEAD_LETTER, Trait.QUEUES_ONLY),
    /** Its key could not be computed, and it was not stored. */
    KEY_FAILED(Trait.QUEUES_ONLY),
    /** An operator deleted it, or its message queue. */
    DELETED(Trait.INTENDED, Trait.BY_OPERATOR),
    /** The source broker delivered it with a topic that matches no configured filter. */
    UNMATCHED,
    /** Its properties could not be decoded. */
    MALFORMED,
    /** A bridge with {@code unbatch} received a batch that is damaged, too large or of an unknown format. */
    INVALID_BATCH(Trait.DEAD_LETTER),
    /** Its Message Expiry Interval ran out only because the system clock stepped. */
    CLOCK_STEP(Trait.DEAD_LETTER),
    /** It was still queued when {@code exclude_topic} excluded its topic. */
    EXCLUDED(Trait.DEAD_LETTER),
    /**
     * The source broker had queued it for a filter that was removed from the configuration, and that no other bridge
     * has taken over.
     */
    FILTER_REMOVED(Trait.INTENDED),
    /** An operator removed it after saving it in an export. */
    EXPORTED(Trait.INTENDED, Trait.BY_OPERATOR),
    /** It could not be delivered within the bridge's {@code deadline}, or its age is unknown. */
    LATE(Trait.INTENDED, Trait.DEAD_LETTER),
    /** An operator moved it from a {@code dead_letter_queue} back to the queue that it came from. */
    RESENT(Trait.INTENDED, Trait.BY_OPERATOR, Trait.QUEUES_ONLY);

    /** The properties of a reason. The methods of {@link DropReason} that test them explain them. */
    private enum Trait {
        INTENDED,
        DEAD_LETTER,
        EVICTION,
        AGE,
        BY_OPERATOR,
        QUEUES_ONLY
    }

    private static final List<DropReason> OF_BRIDGES = Stream.of(values())
            .filter(reason -> !reason.traits.contains(Trait.QUEUES_ONLY))
            .toList();

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is unmodifiable.
    private final Set<Trait> traits;

    DropReason(Trait... traits) {
        this.traits = Set.of(traits);
    }

    /** Whether a setting, a publisher or an operator asked for the drop, so that it is not a fault. */
    public boolean isIntended() {
        return traits.contains(Trait.INTENDED);
    }

    /** Whether the message becomes a dead letter, without a setting that asks for it. */
    public boolean makesDeadLetter() {
        return traits.contains(Trait.DEAD_LETTER);
    }

    /** Whether one of the {@link QueueLimits} removed the message. */
    public boolean isEviction() {
        return traits.contains(Trait.EVICTION);
    }

    /** Whether the message has outlived its own expiry or the age limit of its queue. */
    public boolean isOfAge() {
        return traits.contains(Trait.AGE);
    }

    /** Whether an operator removed this particular message. */
    public boolean isByOperator() {
        return traits.contains(Trait.BY_OPERATOR);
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
