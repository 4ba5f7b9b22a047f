package dev.mqttdq.store.disk.log;

import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.PartitionDirectory.SegmentFile;
import dev.mqttdq.store.disk.segment.ScannedBlocks;
import dev.mqttdq.store.disk.segment.Segment;
import dev.mqttdq.store.disk.segment.SegmentSalvage;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.store.record.StoredRecord;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the records that only the journal holds. Usually they follow the last segment, and stay in the journal. If a
 * torn write or corruption has left gaps, they are written to a new segment, which is no larger than the journal and
 * one commit.
 */
final class JournalRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);

    private final PartitionDirectory directory;
    private final SegmentSalvage salvage;
    private final NavigableMap<Long, StoredRecord> records;
    private final SettledOffsets settled;
    private final long recordedEnd;

    JournalRecovery(
            PartitionDirectory directory,
            SegmentSalvage salvage,
            NavigableMap<Long, StoredRecord> records,
            SettledOffsets settled,
            long recordedEnd) {
        this.directory = directory;
        this.salvage = salvage;
        this.records = records;
        this.settled = settled;
        this.recordedEnd = recordedEnd;
    }

    /**
     * Returns the offset after the journal's last record. A missing record before it had certainly been acknowledged as
     * stored.
     */
    long endOffset() {
        return records.isEmpty() ? 0 : records.lastKey() + 1;
    }

    /**
     * Returns the records that follow all segments; null if there are none.
     *
     * @param last the last segment. Only it can lack records, because a segment is started only after all earlier
     *     records are in segments.
     */
    @Nullable
    Block recover(@Nullable SegmentFile last) {
        long from = last == null ? 0 : last.coversTo();
        if (last == null || last.isRewritten() || firstUnsettled(from) == null) {
            return after(from);
        }
        // Only the latest batches can have been part of a torn commit.
        long first = lastRunFrom(from);
        Segment segment = salvage.open(last.path(), from, Long.MAX_VALUE);
        if (segment != null && !segment.isEmpty()) {
            long shared = Math.min(segment.endOffset(), endOffset());
            if (salvage.firstDamaged(segment, first, shared) >= shared) {
                return after(segment.endOffset());
            }
        }
        ScannedBlocks found = salvage.scan(last.path(), from, Long.MAX_VALUE);
        Segment scanned = Segment.of(found, last.path(), directory.disk(), from);
        Long missing = firstUnsettledIn(found);
        if (missing == null) {
            return after(scanned.endOffset());
        }
        long bytes = SegmentSalvage.copyBytes(scanned.endPosition() - scanned.position(missing) + bytesFrom(missing));
        if (recordedEnd > endOffset() && directory.room(true) < bytes) {
            // Later commits are complete, so this is corruption and no torn write. Open without the repair: failing
            // here would also block all intact records, and nothing would free the disk.
            LOG.error("There is no space to repair {} from its journal", last.path());
            return null;
        }
        write(scanned, missing, bytes);
        return null;
    }

    private @Nullable Long firstUnsettledIn(ScannedBlocks found) {
        return found.gaps().entrySet().stream()
                .flatMap(gap -> records.subMap(gap.getKey(), gap.getValue()).keySet().stream())
                .filter(offset -> !settled.contains(offset))
                .findFirst()
                .orElse(null);
    }

    private @Nullable Long firstUnsettled(long from) {
        return records.tailMap(from, true).keySet().stream()
                .filter(offset -> !settled.contains(offset))
                .findFirst()
                .orElse(null);
    }

    private @Nullable Block after(long from) {
        Long needed = firstUnsettled(from);
        if (needed == null) {
            return null;
        }
        long first = lastRunFrom(from);
        if (needed < first) {
            write(null, needed, SegmentSalvage.copyBytes(bytesFrom(needed)));
            return null;
        }
        BlockBuilder block = new BlockBuilder(first, 0);
        records.tailMap(first, true).values().forEach(block::add);
        return block.build(0);
    }

    /** The offset at which the last run of consecutive records begins, but at least {@code from}. */
    private long lastRunFrom(long from) {
        long first = records.lastKey();
        while (first > from && records.containsKey(first - 1)) {
            first--;
        }
        return first;
    }

    private long bytesFrom(long offset) {
        return records.tailMap(offset, true).values().stream()
                .mapToLong(StoredRecord::size)
                .sum();
    }

    /** Writes the records from an offset on as a new segment, which takes precedence over the damaged one. */
    private void write(@Nullable Segment scanned, long from, long bytes) {
        directory.requireRoom(bytes, true);
        Segment merged = salvage.copy(scanned, records, from, directory.rewriting(from, from));
        if (merged != null) {
            merged.moveTo(directory.segment(from));
            directory.sync();
        }
    }
}
