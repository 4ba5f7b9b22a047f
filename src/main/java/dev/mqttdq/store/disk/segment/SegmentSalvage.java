package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the segments of a partition that may be damaged, and copies their intact records. Not thread-safe. */
public final class SegmentSalvage {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentSalvage.class);

    /** The maximum overhead of a small file. */
    private static final int FILE_BYTES = 128 * 1024;

    private final PartitionDirectory directory;
    private final UnreadablePages unreadable;
    private final InstantSource clock;

    public SegmentSalvage(PartitionDirectory directory, UnreadablePages unreadable, InstantSource clock) {
        this.directory = directory;
        this.unreadable = unreadable;
        this.clock = clock;
    }

    /** Rethrows a failure to read a file, unless it means that a retry cannot help. */
    public void requireDamaged(StorageException e, Path file) {
        if (e.kind() != Kind.CORRUPT && (e.kind() != Kind.IO || !unreadable.confirm(file))) {
            throw e;
        }
        LOG.warn("{}", e.getMessage());
    }

    /** Opens a file by its own index; null if that is damaged. */
    public @Nullable Segment open(Path file, long first, long limit) {
        try {
            Segment segment = Segment.open(file, directory.disk(), first);
            segment.cutAt(limit);
            return segment;
        } catch (StorageException e) {
            requireDamaged(e, file);
            return null;
        }
    }

    /** Finds the records of {@code [first, limit)} without the file's index. */
    public ScannedBlocks scan(Path file, long first, long limit) {
        return ScannedBlocks.of(file, directory.disk(), unreadable, first, limit);
    }

    /** The first offset of {@code [from, to)} that is missing or damaged; {@code to} if there is none. */
    public long firstDamaged(Segment segment, long from, long to) {
        long offset = from;
        try {
            while (offset < to) {
                Block block = segment.blockFrom(offset);
                if (block == null || !block.contains(offset)) {
                    break;
                }
                for (; offset < Math.min(to, block.endOffset()); offset++) {
                    block.record(offset);
                }
            }
        } catch (StorageException e) {
            requireDamaged(e, segment.file());
        } finally {
            segment.close();
        }
        return offset;
    }

    /** The space that a copy of these records needs. */
    public static long copyBytes(long recordBytes) {
        return recordBytes + recordBytes / 8 + FILE_BYTES;
    }

    /** The space that a copy of a scanned segment needs. */
    public static long copyBytes(Segment scanned) {
        return copyBytes(scanned.isCompressed() ? scanned.fileBytes() : scanned.endPosition());
    }

    /** Copies a scanned segment to a new file; null if it has no records. */
    public @Nullable Segment copy(Segment scanned, Path target) {
        return copy(scanned, Collections.emptyNavigableMap(), scanned.firstOffset(), target);
    }

    /**
     * Merges the records of a scanned segment and of the journal, from one offset on, into a new file; null if there
     * are none.
     */
    public @Nullable Segment copy(
            @Nullable Segment scanned, NavigableMap<Long, StoredRecord> journal, long from, Path target) {
        // An uncompressed copy could exceed the partition's limit, which would drop intact messages.
        boolean compresses = scanned != null && scanned.isCompressed();
        try (SegmentWriter writer = new SegmentWriter(target, directory.disk(), from, clock.millis(), compresses)) {
            NavigableMap<Long, StoredRecord> pending = new TreeMap<>(journal.tailMap(from, true));
            Block block = scanned == null ? null : scanned.blockFrom(from);
            while (scanned != null && block != null) {
                block.collectIntact(from, block.endOffset(), pending);
                NavigableMap<Long, StoredRecord> due = pending.headMap(block.endOffset(), false);
                due.values().forEach(writer::add);
                due.clear();
                block = scanned.blockFrom(block.endOffset());
            }
            pending.values().forEach(writer::add);
            return writer.finish() == null ? null : Segment.open(target, directory.disk(), from);
        }
    }
}
