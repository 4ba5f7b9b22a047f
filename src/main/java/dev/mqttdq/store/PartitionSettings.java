package dev.mqttdq.store;

import dev.mqttdq.message.BridgeMessage;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * How one partition keeps its messages.
 *
 * @param segmentBytes largest segment file, in bytes
 * @param maxTotalBytes most bytes of one partition on disk; the oldest messages go beyond it ({@link
 *     DropReason#OVERFLOW}); {@link Long#MAX_VALUE} for no bound
 * @param syncAlways true: fsync before {@link AppendListener#stored}; false: leave it to the operating system
 * @param use what the partition is for
 * @param limits what else bounds it
 * @param priority says of a message of a queue, from 0 to 9, how much it is to be preferred; null: none is. Where it is not equal to the
 *     one before, all messages are read for it. Its {@code toString} must identify it across processes.
 */
public record PartitionSettings(
        long segmentBytes,
        long maxTotalBytes,
        boolean syncAlways,
        Use use,
        QueueLimits limits,
        @Nullable ToIntFunction<BridgeMessage> priority) {

    private static final long QUEUE_SEGMENT_BYTES = 16L * 1024 * 1024;

    /** For a removed bridge, whose limits are unknown. */
    public static final PartitionSettings UNLIMITED = new PartitionSettings(64 << 20, Long.MAX_VALUE, true);

    public enum Use {
        /** The messages of a bridge: taken and settled nearly in order. */
        BRIDGE,
        /** The messages of a bridge of which the newest of each topic counts: the topic is the key. */
        LATEST_OF_BRIDGE,
        /** A message queue: settled in any order, so that files of which little is left are rewritten. */
        QUEUE,
        /** A message queue of which the newest message of each key counts. */
        LAST_VALUE_QUEUE;

        boolean isQueue() {
            return this == QUEUE || this == LAST_VALUE_QUEUE;
        }
    }

    public PartitionSettings(long segmentBytes, long maxTotalBytes, boolean syncAlways, Use use, QueueLimits limits) {
        this(segmentBytes, maxTotalBytes, syncAlways, use, limits, null);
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

    /** The same with priorities, or without. */
    public PartitionSettings preferring(@Nullable ToIntFunction<BridgeMessage> other) {
        return new PartitionSettings(segmentBytes, maxTotalBytes, syncAlways, use, limits, other);
    }
}
