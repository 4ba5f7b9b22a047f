package dev.mqttdq.store;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The limits on the size and age of the messages in a queue. {@link Long#MAX_VALUE} stands for no limit.
 *
 * <p>The oldest undispatched messages are dropped one by one, including the newest if necessary, until the queue is
 * within its limits. Dispatched messages count but are never dropped. Only they can exceed the limits, and only until
 * they are settled or released.
 *
 * @param maxMessages maximum number of unsettled messages
 * @param maxMessageBytes maximum size of their records: topic, payload, properties and key, 22 bytes for each message
 *     and up to 8 for each property and key; see {@link PartitionSnapshot#liveBytes}
 * @param retentionMillis how long after its arrival a message is kept and dispatched, by the wall clock, in
 *     milliseconds
 * @param evictionHandler receives each evicted message and the reason on the partition's thread, and must settle it
 *     like a dispatched one; null to drop such messages at once
 * @param maxGroupMessages maximum number of messages in one group, whose newest is always kept
 * @param maxFileBytes maximum of the messages' share of the files; see {@link PartitionSnapshot#diskShare}
 * @param fullIndexRetentionMillis replaces {@code retentionMillis} while the key index is full
 * @param handlesOnlyAge whether the eviction handler receives only messages that are too old, and no outcome records
 */
public record QueueLimits(
        long maxMessages,
        long maxMessageBytes,
        long retentionMillis,
        @Nullable BiConsumer<StoredMessage, DropReason> evictionHandler,
        long maxGroupMessages,
        long maxFileBytes,
        long fullIndexRetentionMillis,
        boolean handlesOnlyAge) {

    /** Keeps everything. */
    public static final QueueLimits NONE = new QueueLimits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    /** Drops evicted messages at once. */
    public QueueLimits(long maxMessages, long maxMessageBytes, long retentionMillis) {
        this(
                maxMessages,
                maxMessageBytes,
                retentionMillis,
                null,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                retentionMillis,
                false);
    }

    /** Limits the messages' share of the files, which compression lowers, instead of their records. */
    public static QueueLimits ofFiles(long maxFileBytes, long retentionMillis) {
        return new QueueLimits(
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                retentionMillis,
                null,
                Long.MAX_VALUE,
                maxFileBytes,
                retentionMillis,
                false);
    }
}
