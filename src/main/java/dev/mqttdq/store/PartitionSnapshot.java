package dev.mqttdq.store;

import dev.mqttdq.config.value.Records;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A consistent view of a partition. A message is <i>dispatched</i> when a reader has received it, and <i>settled</i>
 * when it has been delivered or dropped. {@code buffered + dispatched} messages have no settlement on disk yet. Of
 * these, {@code messages} are not settled in memory either, and {@code inflight} of those are dispatched.
 *
 * @param buffered undispatched messages without a settlement on disk
 * @param dispatched dispatched messages without a settlement on disk
 * @param messages unsettled messages
 * @param inflight dispatched, unsettled messages
 * @param deferred those of {@code buffered} that are {@linkplain PartitionQueue#defer deferred}
 * @param gaps runs of unsettled messages between settled ones; each takes memory, and space in every checkpoint
 * @param bytesOnDisk bytes of all files of the partition
 * @param diskShare bytes of the files without the share of the settled messages, which is what the limit counts
 * @param limitBytes the present limit of {@code diskShare}, which may follow the free space; 0 if it is not open
 * @param liveBytes bytes of the unsettled records
 * @param firstOffset all messages before it are settled
 * @param endOffset the offset of the next message
 * @param oldestArrivalMillis arrival of the oldest unsettled message, in milliseconds since the epoch; 0 for none
 * @param problem why the partition cannot store now, or what it lost when it was opened; null if there is no problem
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
        long diskShare,
        long limitBytes,
        long liveBytes,
        long firstOffset,
        long endOffset,
        long oldestArrivalMillis,
        @Nullable String problem,
        boolean broken) {

    /** Whether appends wait because of {@link PartitionSettings#waitsWhenFull}. */
    public boolean waitsAtLimit() {
        return PartitionSettings.FULL.equals(problem);
    }

    public PartitionSnapshot brokenBy(String cause) {
        return Records.copy(PartitionSnapshot.class, this, Map.of("problem", cause, "broken", true));
    }

    public static PartitionSnapshot empty(@Nullable String problem, boolean broken) {
        return new PartitionSnapshot(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, problem, broken);
    }
}
