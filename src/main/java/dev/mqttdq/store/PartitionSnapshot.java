package dev.mqttdq.store;

import org.jspecify.annotations.Nullable;

/**
 * A partition at one moment; consistent in itself. {@code buffered + dispatched} messages are on disk and have no recorded
 * end yet; of them, {@code messages} have no end at all, {@code inflight} of these being handed out.
 *
 * @param buffered messages on disk, not handed out, whose end is not yet recorded on disk
 * @param dispatched messages handed out whose end is not yet recorded on disk
 * @param messages messages that have not ended
 * @param inflight messages handed out that have not ended
 * @param deferred those of {@code buffered} that are {@linkplain PartitionQueue#defer deferred}
 * @param gaps runs of unsettled messages between settled ones; each takes memory, and space in every checkpoint
 * @param bytesOnDisk bytes of all files of the partition
 * @param liveBytes bytes of records that have not ended
 * @param oldestArrivalMillis arrival of the oldest message without an end, in milliseconds since the epoch; 0 for none
 * @param problem why the partition cannot store now, or what it lost when it was opened; null when all is well
 * @param broken whether it cannot store now
 */
public record PartitionSnapshot(
        long buffered,
        long dispatched,
        long messages,
        long inflight,
        long deferred,
        int gaps,
        long bytesOnDisk,
        long liveBytes,
        long oldestArrivalMillis,
        @Nullable String problem,
        boolean broken) {

    PartitionSnapshot brokenBy(String cause) {
        return new PartitionSnapshot(
                buffered,
                dispatched,
                messages,
                inflight,
                deferred,
                gaps,
                bytesOnDisk,
                liveBytes,
                oldestArrivalMillis,
                cause,
                true);
    }

    public static PartitionSnapshot empty(@Nullable String problem, boolean broken) {
        return new PartitionSnapshot(0, 0, 0, 0, 0, 0, 0, 0, 0, problem, broken);
    }
}
