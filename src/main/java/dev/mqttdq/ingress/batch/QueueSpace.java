package dev.mqttdq.ingress.batch;

import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides whether a partition can take a message without dropping an older one, for which the sender may already have a
 * receipt, and so no copy. One batch topic may add only as many bytes as then remain free, so a site with a backlog
 * does not starve the others. Belongs to the ingress loop.
 */
final class QueueSpace {

    /** The bytes that a batch topic has added count for this long. */
    private static final long PERIOD = Duration.ofSeconds(10).toNanos();

    /** The most that a message adds to a segment file besides its record, if it has a commit of its own. */
    private static final long MAX_FILE_OVERHEAD = 16 << 10;

    private final List<PartitionQueue> partitions;
    private final long[] used;
    private final Map<String, long[]> addedByTopic = new HashMap<>();
    private final long[] capacity;
    private long periodStart;

    QueueSpace(List<PartitionQueue> partitions, long nowNanos) {
        this.partitions = partitions;
        used = new long[partitions.size()];
        capacity = new long[partitions.size()];
        periodStart = nowNanos;
    }

    /** Reads the sizes of the partitions. No append may be pending. */
    void beginCommit(long maxTotalBytes, long nowNanos) {
        for (int index = 0; index < used.length; index++) {
            // Take the smaller of two upper bounds of the size that the limit applies to. The size of the files is too
            // high because they also hold delivered messages.
            PartitionSnapshot now = partitions.get(index).snapshot();
            used[index] = Math.min(now.bytesOnDisk(), now.liveBytes() + now.messages() * MAX_FILE_OVERHEAD);
            // Prefer the partition's own limit, because an automatic one can be higher or lower than the configured
            // size. An eighth is reserved for the file overhead of this commit.
            boolean isKnown = now.limitBytes() > 0 && now.limitBytes() < Long.MAX_VALUE;
            long limit = isKnown ? now.limitBytes() : maxTotalBytes;
            capacity[index] = limit - Math.min(limit, maxTotalBytes) / 8;
        }
        if (nowNanos - periodStart >= PERIOD || addedByTopic.size() > StreamPositions.MAX_STREAMS) {
            periodStart = nowNanos;
            addedByTopic.clear();
        }
    }

    /**
     * Whether a message of this size may be added. An empty partition accepts any message, so that a large one cannot
     * block its sender for ever.
     */
    boolean fits(String batchTopic, int partition, long bytes) {
        long[] added = addedByTopic.get(batchTopic);
        long share = added == null ? 0 : Math.min(added[partition], used[partition]);
        return used[partition] == 0 || share + bytes <= capacity[partition] - used[partition];
    }

    void add(String batchTopic, int partition, long bytes) {
        used[partition] += bytes;
        addedByTopic.computeIfAbsent(batchTopic, any -> new long[used.length])[partition] += bytes;
    }
}
