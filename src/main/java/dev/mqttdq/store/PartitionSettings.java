package dev.mqttdq.store;

import dev.mqttdq.config.value.Records;
import dev.mqttdq.message.ApplicationMessage;
import java.time.Duration;
import java.util.Collections;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one partition.
 *
 * @param segmentBytes largest segment file, in bytes
 * @param maxTotalBytes maximum size of one partition on disk; above it, the oldest messages are dropped
 *     ({@link DropReason#OVERFLOW}); {@link Long#MAX_VALUE} for no bound
 * @param syncAlways true: fsync before {@link AppendListener#stored}; false: leave it to the operating system
 * @param use what the partition is for
 * @param limits further limits
 * @param priority the priority of a queue's message, from 0 to 9; null for no priorities. If it differs from the
 *     previous function, all messages are read again. Its {@code toString} must identify it across processes.
 * @param commitInterval how long the caller collects messages before it appends them; with an interval, the log also
 *     writes less often
 * @param waitsWhenFull whether appends wait at {@code maxTotalBytes} and the size limits, so that nothing is dropped
 * @param groupLevels the number of topic levels that form a message's group; 0 for no groups. Not with priorities.
 * @param dropsExpired whether a queued message is dropped when its Message Expiry Interval runs out
 * @param reportsDepartures whether each settlement waits for {@link PartitionQueue#confirmDepartures}
 * @param compresses whether the disk engine compresses a long backlog
 * @param growth how the size limit follows the free space
 * @param recovered see {@link StoredMessage#recovered}
 * @param tracksNewMessages whether {@link PartitionQueue#pollNewest} returns any message
 */
public record PartitionSettings(
        long segmentBytes,
        long maxTotalBytes,
        boolean syncAlways,
        Use use,
        QueueLimits limits,
        @Nullable ToIntFunction<ApplicationMessage> priority,
        Duration commitInterval,
        boolean waitsWhenFull,
        int groupLevels,
        boolean dropsExpired,
        boolean reportsDepartures,
        boolean compresses,
        Growth growth,
        boolean recovered,
        boolean tracksNewMessages) {

    /** The problem of a partition while appends wait at its limit. */
    public static final String FULL = "it has reached queue.max_total_bytes, and queue.when_full is wait";

    private static final long QUEUE_SEGMENT_BYTES = 16L * 1024 * 1024;

    /** The settings of a removed bridge, whose limits are unknown. */
    public static final PartitionSettings UNLIMITED = new PartitionSettings(64 << 20, Long.MAX_VALUE, true);

    /** How a partition's size limit follows the free space of its volume. Only the disk engine knows free space. */
    public enum Growth {
        NONE,
        /**
         * The limit grows beyond its <i>floor</i>, the size that is always allowed, while a quarter of the volume is
         * free. {@link #maxTotalBytes} sets that floor.
         */
        BACKLOG,
        /**
         * The limit grows beyond {@link QueueLimits#maxMessageBytes} while a quarter of the volume is free. These
         * messages are dropped first when the volume fills up.
         */
        DEAD_LETTERS,
        /**
         * The queue of a disabled bridge. It has no limit, but when the volume fills up, its messages are dropped
         * before those of an active backlog.
         */
        SET_ASIDE
    }

    public enum Use {
        /** The messages of a bridge: dispatched and settled nearly in order. */
        BRIDGE,
        /**
         * The copies of delivered messages that are kept for a replay. Like {@link #BRIDGE}, but no payload stays on
         * disk once all are settled.
         */
        KEPT_COPIES,
        /** A bridge that keeps only the newest message of each topic, which is the key. */
        LATEST_OF_BRIDGE,
        /** A message queue: settled in any order, so sparse files are compacted. */
        QUEUE,
        /** A message queue that keeps only the newest message of each key. */
        LAST_VALUE_QUEUE;

        public boolean isQueue() {
            return this == QUEUE || this == LAST_VALUE_QUEUE;
        }

        public boolean hasKeys() {
            return this == LATEST_OF_BRIDGE || this == LAST_VALUE_QUEUE;
        }
    }

    public PartitionSettings(long segmentBytes, long maxTotalBytes, boolean syncAlways, Use use, QueueLimits limits) {
        this(
                segmentBytes,
                maxTotalBytes,
                syncAlways,
                use,
                limits,
                null,
                Duration.ZERO,
                false,
                0,
                false,
                false,
                false,
                Growth.NONE,
                false,
                false);
    }

    /** A partition of a bridge that keeps everything. */
    public PartitionSettings(long segmentBytes, long maxTotalBytes, boolean syncAlways) {
        this(segmentBytes, maxTotalBytes, syncAlways, Use.BRIDGE, QueueLimits.NONE);
    }

    /** A message queue, bounded by its limits only. */
    public static PartitionSettings ofQueue(boolean lastValue, boolean syncAlways, QueueLimits limits) {
        return new PartitionSettings(
                QUEUE_SEGMENT_BYTES, Long.MAX_VALUE, syncAlways, lastValue ? Use.LAST_VALUE_QUEUE : Use.QUEUE, limits);
    }

    /** A copy with this priority function, or none. */
    public PartitionSettings preferring(@Nullable ToIntFunction<ApplicationMessage> other) {
        return with("priority", other);
    }

    public PartitionSettings committingEvery(Duration interval) {
        return with("commitInterval", interval);
    }

    public PartitionSettings waitingWhenFull(boolean waits) {
        return with("waitsWhenFull", waits);
    }

    public PartitionSettings groupedBy(int levels) {
        return with("groupLevels", levels);
    }

    public PartitionSettings compressing(boolean enabled) {
        return with("compresses", enabled);
    }

    public PartitionSettings droppingExpired() {
        return with("dropsExpired", true);
    }

    public PartitionSettings reportingDepartures(boolean reports) {
        return with("reportsDepartures", reports);
    }

    public PartitionSettings growing(Growth other) {
        return with("growth", other);
    }

    public PartitionSettings asRecovered(boolean isRecovered) {
        return with("recovered", isRecovered);
    }

    public PartitionSettings trackingNewMessages(boolean tracks) {
        return with("tracksNewMessages", tracks);
    }

    /**
     * Returns a copy without {@link #maxTotalBytes}. With a {@link #growth}, the partition still drops messages when
     * its volume is full.
     */
    public PartitionSettings unbounded() {
        return with("maxTotalBytes", Long.MAX_VALUE);
    }

    private PartitionSettings with(String component, @Nullable Object value) {
        return Records.copy(PartitionSettings.class, this, Collections.singletonMap(component, value));
    }
}
