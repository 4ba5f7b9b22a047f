package dev.mqttdq.store.engine;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.record.StoredRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The durable part of a partition: records under gapless offsets, and which of them are settled. It knows no keys,
 * priorities or limits.
 *
 * <p>Owned by the partition's thread. At most one append and one checkpoint are in flight, and reads continue
 * meanwhile. A write changes the visible state in the same task that completes its future; a failed write changes
 * nothing.
 */
public interface PartitionLog {

    /** The outcome of {@link #read}. */
    sealed interface Read {}

    /** A record with a verified checksum. */
    record Intact(StoredRecord record) implements Read {}

    /**
     * The records of {@code [from, to)} are unrecoverable. An empty range means that the log has repaired itself, and
     * that the caller should read again.
     */
    record Lost(long from, long to) implements Read {}

    /** Reads the unsettled records of a range through the partition, which counts any that turn out to be lost. */
    @FunctionalInterface
    interface LiveRecords {
        void read(long from, long to, Consumer<StoredRecord> reader);
    }

    /** Derives a {@link MessageTag} from each record. */
    interface Tagger {
        /** A name for the way in which tags are derived. Taggers that derive different tags have different schemes. */
        String scheme();

        /** Reads the unsettled records of a range through the partition. */
        void read(long from, long to, Consumer<MessageTag> reader);
    }

    /**
     * Reports the tags of all unsettled records, in order. A log whose reads are slow may store the tags of its
     * records, to avoid reading them at the next start. It may keep using the tagger for that until the next call.
     *
     * @param tagger null if the partition needs no tags
     */
    default void readTags(@Nullable Tagger tagger, Consumer<MessageTag> reader) {
        if (tagger != null) {
            tagger.read(settled().low(), endOffset(), reader);
        }
    }

    /** The settled offsets, as a live view that only {@link #settle} and {@link #lose} change. */
    SettledOffsets settled();

    /**
     * Tells the log its name and its {@linkplain LogStore#volume volume}, which it needs to report a full volume.
     * Called once.
     */
    default void identify(PartitionId id, String volume) {}

    /** The offset of the next append. */
    long endOffset();

    Totals totals();

    /**
     * Estimates how many of the oldest messages must be dropped to bring {@link Totals#diskShare} down to this limit.
     */
    default long countOverflow(long maxTotalBytes) {
        Totals totals = totals();
        return totals.messagesIn(totals.diskShare() - maxTotalBytes);
    }

    /**
     * The limit of {@link Totals#diskShare} as of the last {@link #checkFreeSpace} or append.
     *
     * @param guaranteedBytes the configured limit, which is the result unless {@link PartitionSettings#growth} lets it
     *     grow with the free space
     */
    default long sizeLimit(long guaranteedBytes) {
        return guaranteedBytes;
    }

    /** When an idle log needs the next {@link #checkFreeSpace}; {@link Long#MAX_VALUE} for never. */
    default long nanosUntilFreeSpaceCheck() {
        return Long.MAX_VALUE;
    }

    default void checkFreeSpace() {}

    /** All storage in use, including overhead and settled records that are not reclaimed yet. */
    long storedBytes();

    /** The number of records found to be lost since the log was opened, including those found while opening. */
    long lostRecords();

    /** Describes corruption that was found; null if there was none. */
    @Nullable
    String problem();

    void reconfigure(PartitionSettings settings);

    /** The preferred maximum size of one append. */
    long maxBatchBytes();

    /**
     * Waits for another partition's fsync, if an append would have to wait for it anyway. Returns whether it has
     * waited. The messages that arrived meanwhile can then join the batch.
     */
    default boolean awaitFlush() {
        return false;
    }

    /** Stores all messages or none, and completes with the size of each record. */
    CompletableFuture<int[]> append(List<Append> batch);

    /** Reads an unsettled record. */
    Read read(long offset);

    /** Marks an unsettled record as settled; durable with the next {@link #checkpoint}. */
    void settle(long offset, int bytes);

    /** Marks {@code [from, to)} as lost, and returns how many of these records were unsettled. */
    long lose(long from, long to);

    /**
     * Makes all settlements so far survive a crash of the process. While {@link #hasGrown} is true, a power failure may
     * still undo the last few.
     */
    CompletableFuture<Void> checkpoint();

    /** Whether a checkpoint would free storage and so should not be delayed. */
    boolean isCheckpointUrgent();

    /** Whether a checkpoint is due even without new settlements, such as after an append. */
    boolean hasGrown();

    boolean isReclaimDue();

    /** One bounded step of maintenance, such as freeing the storage of settled records. */
    void reclaim(LiveRecords live);

    /**
     * Called when the partition gives up its thread. The log should then release memory that other partitions need.
     *
     * @param idle false if the partition has more work and only lets others run first
     */
    default void suspend(boolean idle) {}

    /** Releases the log without a checkpoint. */
    void close();
}
