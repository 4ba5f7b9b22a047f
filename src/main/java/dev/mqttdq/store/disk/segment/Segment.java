package dev.mqttdq.store.disk.segment;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.DiskErrors;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.CompressedBlock;
import dev.mqttdq.store.record.StoredBlock;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.LongDataType;
import org.jspecify.annotations.Nullable;

/**
 * One segment file: an MVStore with a single map that only grows.
 *
 * <pre>
 * file  &lt;first offset, 19 digits&gt;.seg
 * map   "blocks"
 *         2 * f      block whose first record has offset f
 *         2 * f + 1  end marker, if that block was the last of a commit: an empty block at the next offset and position
 * </pre>
 *
 * The last entry is always an end marker, so the end of a segment is known without reading a block. The marker also
 * keeps MVStore from rewriting a block, because the next append changes the marker's page instead. A compacted segment
 * may have gaps between its blocks.
 *
 * <p>MVStore finds its newest chunk by following a chain from the chunk that its header names. A torn write can break
 * that chain, and MVStore then silently falls back to an older chunk. The header is therefore written with every chunk.
 * A file that opens with an older chunk than its header names was torn, and shows no records until it is salvaged.
 *
 * <p>Only the process that created a segment writes to it. After a failure or a restart it is read-only.
 * Not thread-safe; owned by the partition's thread.
 */
public final class Segment {

    private static final String MAP = "blocks";
    /** MVStore writes this much to a new file at once, so a file of at most this size never held a record. */
    private static final int STORE_HEADER_BYTES = 8 * 1024;

    private static final int PAGE_CACHE_MEGABYTES = 1;

    /** With MVStore's default of 16 KB, each small commit would write the blocks of the previous ones again. */
    private static final int PAGE_SPLIT_BYTES = 4 * 1024;

    /** The initial size of MVStore's write buffer. */
    private static final int WRITE_BUFFER_BYTES = 1024 * 1024;

    /**
     * The extra size in a compressed file of each <i>run</i>, a sequence of consecutive unsettled records, because a
     * gap ends a block.
     */
    private static final int RUN_BYTES = 512;

    private Path file;
    private final Disk disk;
    private final long firstOffset;
    private long startPosition;
    private long presentFrom;
    private long endOffset;
    private long endPosition;
    private long fileBytes;
    private Totals unsettled = Totals.NONE;

    /** The number of runs of unsettled records; only kept up to date in a compressed segment. */
    private long runs;

    private boolean writable;
    private boolean compressed;
    private boolean cachesPages = true;
    private @Nullable MVStore store;
    private @Nullable MVMap<Long, StoredBlock> blocks;

    /** The segment's records, while it has no file yet. */
    private @Nullable Block journalOnly;

    /** Replaces the index of a damaged file. */
    private @Nullable ScannedBlocks scanned;

    private Segment(Path file, Disk disk, long firstOffset, long startPosition) {
        this.file = file;
        this.disk = disk;
        this.firstOffset = firstOffset;
        this.startPosition = startPosition;
        this.presentFrom = firstOffset;
        this.endOffset = firstOffset;
        this.endPosition = startPosition;
    }

    /** A segment without a file, for records that only a {@code JournalFile} holds. */
    static Segment of(Block first, Path journal, Disk disk) {
        Segment segment = new Segment(journal, disk, first.firstOffset(), first.startPosition());
        segment.holdJournalOnly(first);
        return segment;
    }

    /** A read-only segment with the intact records of a damaged file. */
    public static Segment of(ScannedBlocks found, Path file, Disk disk, long firstOffset) {
        Segment segment = new Segment(file, disk, firstOffset, 0);
        segment.scanned = found;
        segment.compressed = found.isCompressed();
        segment.presentFrom = found.presentFrom();
        segment.endOffset = found.endOffset();
        segment.endPosition = found.endPosition();
        segment.fileBytes = PartitionDirectory.size(file);
        return segment;
    }

    static Segment create(Path file, Disk disk, long firstOffset, long startPosition) {
        // Truncates the file of an earlier attempt. MVStore would also create it readable for everyone.
        PartitionDirectory.release(file, DiskErrors.wrapping("cannot create", file, () -> disk.create(file)));
        Segment segment = new Segment(file, disk, firstOffset, startPosition);
        segment.writable = true;
        try {
            segment.map();
            segment.fileBytes = PartitionDirectory.size(file);
            return segment;
        } catch (RuntimeException | OutOfMemoryError e) {
            segment.close();
            throw e;
        }
    }

    /**
     * Opens a file of an earlier process, reading only its first and last entries. A file without entries, or with an
     * index that a torn write has made unreliable, is an empty segment.
     *
     * @param firstOffset from the file name
     * @throws StorageException of kind CORRUPT if it is no segment, or has other offsets
     */
    static Segment open(Path file, Disk disk, long firstOffset) {
        Segment segment = new Segment(file, disk, firstOffset, 0);
        segment.fileBytes = PartitionDirectory.size(file);
        try {
            if (segment.fileBytes > STORE_HEADER_BYTES) {
                segment.readBounds();
            }
            return segment;
        } catch (RuntimeException e) {
            throw segment.failure("read", e);
        } finally {
            segment.close();
        }
    }

    private void readBounds() {
        MVMap<Long, StoredBlock> map = map();
        if (isBehind(map.getStore()) || map.isEmpty()) {
            return;
        }
        StoredBlock first = map.get(map.firstKey());
        StoredBlock last = map.get(map.lastKey());
        if (first == null || last == null || first.firstOffset() < firstOffset) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, file + " contains offsets that do not match its name");
        }
        // A file has only one format, so its first block shows whether a newer version wrote it.
        StorageException newer =
                first.decompress().collectIntact(first.firstOffset(), first.firstOffset() + 1, new HashMap<>());
        if (newer != null) {
            throw newer;
        }
        compressed = first instanceof CompressedBlock;
        startPosition = first.startPosition();
        presentFrom = first.firstOffset();
        endOffset = last.endOffset();
        endPosition = last.endPosition();
    }

    private static boolean isBehind(MVStore store) {
        return DataUtils.readHexLong(store.getStoreHeader(), "version", 0) > store.getCurrentVersion();
    }

    public Path file() {
        return file;
    }

    public long firstOffset() {
        return firstOffset;
    }

    /** Sets whether a read-only segment has a page cache. */
    void cachePages(boolean enabled) {
        if (enabled != cachesPages) {
            close();
            cachesPages = enabled;
        }
    }

    /** Whether its file has {@link CompressedBlock}s. */
    public boolean isCompressed() {
        return compressed;
    }

    /** Whether it is read from a damaged file. */
    boolean isScanned() {
        return scanned != null;
    }

    boolean isOpen() {
        return store != null;
    }

    public boolean isEmpty() {
        return endOffset == firstOffset;
    }

    /** The offset of the first record found, which is after {@link #firstOffset} if records were lost. */
    public long presentFrom() {
        return presentFrom;
    }

    public long endOffset() {
        return endOffset;
    }

    public long endPosition() {
        return endPosition;
    }

    /** The size of the file, or of the records that have none yet. */
    long fileBytes() {
        return fileBytes;
    }

    /**
     * Returns the totals of the <i>unsettled</i> records, whose messages are neither delivered nor dropped, as last
     * counted.
     */
    Totals unsettled() {
        return unsettled;
    }

    void setUnsettled(long messages, long bytes, SettledOffsets settled) {
        long all = endPosition - startPosition;
        // The size to which the file would shrink without its settled records.
        long share = all == 0 ? fileBytes : (long) ((double) fileBytes * bytes / all);
        if (compressed && runs > 1) {
            share = Math.max(share, scatteredShare(messages, bytes, share, settled));
        }
        unsettled = new Totals(messages, bytes, fileBytes, share, messages > 0 ? 1 : 0);
    }

    /**
     * Estimates the size of a compressed file after a compaction if its unsettled records are scattered. Short runs
     * hardly compress, so deleting every other record frees nothing.
     */
    private long scatteredShare(long messages, long bytes, long share, SettledOffsets settled) {
        long uncompressed = bytes + messages * CompactionPlan.RECORD_BYTES;
        long rewritten = Math.min(uncompressed, share + (runs - 1) * RUN_BYTES);
        double rest = (double) (endOffset - settled.next(presentFrom)) / (endOffset - presentFrom);
        return Math.min(rewritten, (long) (fileBytes * rest));
    }

    /** Counts the runs after a record was added to the settled offsets. */
    void noteSettled(long offset, SettledOffsets settled) {
        if (compressed) {
            boolean continuesBefore = offset > firstOffset && !settled.contains(offset - 1);
            boolean continuesAfter = offset + 1 < endOffset && !settled.contains(offset + 1);
            if (continuesBefore == continuesAfter) {
                runs += continuesBefore ? 1 : -1;
            }
        }
    }

    /** Counts the unsettled records, which reads their positions. */
    void count(SettledOffsets settled) {
        long messages = 0;
        long bytes = 0;
        runs = 0;
        Block block = null;
        for (long from = settled.next(firstOffset); from < endOffset; ) {
            long to = Math.min(settled.nextSettled(from), endOffset);
            messages += to - from;
            runs++;
            if (from <= presentFrom && scanned == null) {
                // The position is known without a read, which saves the start from opening each file of a long backlog
                // twice.
                bytes -= startPosition;
            } else {
                block = blockAt(from, block);
                bytes -= position(from, block);
            }
            block = blockAt(to, block);
            bytes += position(to, block);
            from = settled.next(to);
        }
        setUnsettled(messages, bytes, settled);
    }

    @Nullable
    Block journalOnlyRecords() {
        return journalOnly;
    }

    /** Adds records to a segment without a file; {@code longer} is {@link #journalOnlyRecords} with them. */
    void holdJournalOnly(Block longer) {
        journalOnly = longer;
        endOffset = longer.endOffset();
        endPosition = longer.endPosition();
        fileBytes = longer.encodedBytes();
    }

    void sync() {
        access("write", map -> map.getStore().sync());
    }

    /**
     * Appends all blocks or none.
     *
     * @param sync runs their fsync; null for none
     */
    void append(List<? extends StoredBlock> added, @Nullable FsyncTimer sync) {
        StoredBlock last = added.get(added.size() - 1);
        long bytes = added.stream().mapToLong(StoredBlock::encodedBytes).sum();
        access("write", map -> {
            added.forEach(block -> map.put(2 * block.firstOffset(), block));
            map.put(2 * last.firstOffset() + 1, last.endMark());
            // MVStore rewrites its header after the chunk if it believes that the header on disk marks the file as
            // cleanly closed.
            map.getStore().getStoreHeader().put("clean", 1);
            map.getStore().commit();
            if (bytes > WRITE_BUFFER_BYTES) {
                // MVStore would keep the grown buffer for each open segment. Taking it out of its pool frees it.
                map.getStore().getFileStore().getWriteBuffer();
            }
            if (sync != null) {
                sync.run(map.getStore()::sync);
            }
        });
        fileBytes = PartitionDirectory.size(file);
        compressed = last instanceof CompressedBlock;
        endOffset = last.endOffset();
        endPosition = last.endPosition();
    }

    /**
     * The block that holds an offset, or else the next one; null if there is neither.
     *
     * @throws StorageException of kind CORRUPT, also if the file ends before a record that it held
     */
    @Nullable
    Block blockFrom(long offset) {
        if (journalOnly != null) {
            return journalOnly;
        }
        if (scanned != null) {
            return scanned.blockFrom(offset);
        }
        try {
            MVMap<Long, StoredBlock> map = map();
            StoredBlock block = floorBlock(map, offset);
            if (block != null && offset >= block.firstOffset() && offset < block.endOffset()) {
                return block.decompress();
            }
            Long next = map.higherKey(2 * offset);
            if (next == null && offset < endOffset) {
                throw new StorageException(StorageException.Kind.CORRUPT, file + " ends before offset " + offset);
            }
            StoredBlock following = next == null ? null : map.get(next);
            return following == null ? null : following.decompress();
        } catch (RuntimeException e) {
            throw failure("read", e);
        }
    }

    /**
     * Returns the last block that begins at or before the offset. It uses a cursor, which reads each page only once;
     * that matters without a page cache.
     */
    private static @Nullable StoredBlock floorBlock(MVMap<Long, StoredBlock> map, long offset) {
        Cursor<Long, StoredBlock> backwards = map.cursor(2 * offset, null, true);
        while (backwards.hasNext()) {
            if (backwards.next() % 2 == 0) {
                return backwards.getValue();
            }
        }
        return null;
    }

    /** The position of a record, or of where the next one begins. */
    public long position(long offset) {
        return position(offset, blockAt(offset, null));
    }

    /** Like {@link #blockFrom}, but null beyond the segment's end. It does not decompress the previous block again. */
    private @Nullable Block blockAt(long offset, @Nullable Block previous) {
        if (offset >= endOffset) {
            return null;
        }
        return previous != null && previous.contains(offset) ? previous : blockFrom(offset);
    }

    private long position(long offset, @Nullable Block block) {
        if (block == null) {
            return endPosition;
        }
        return block.contains(offset) ? block.position(offset) : block.startPosition();
    }

    /** The missing ranges before the last record, as start offset to end offset. */
    public Map<Long, Long> gaps() {
        if (scanned != null) {
            return scanned.gaps();
        }
        Map<Long, Long> gaps = new HashMap<>();
        access("read", map -> {
            long end = firstOffset;
            for (Long key = map.firstKey(); key != null; key = map.higherKey(key)) {
                StoredBlock block = map.get(key);
                if (block != null) {
                    if (end < block.firstOffset()) {
                        gaps.put(end, block.firstOffset());
                    }
                    end = block.endOffset();
                }
            }
        });
        return gaps;
    }

    /** Ignores records from this offset on, which were stored again in the next segment after a failure. */
    void cutAt(long limit) {
        if (limit < endOffset) {
            try {
                endPosition = position(limit);
                endOffset = limit;
            } finally {
                close();
            }
        }
    }

    /** Ends writing and gives the file its final length. It stays readable. */
    void seal() {
        try {
            access("close", map -> map.getStore().close());
        } finally {
            abandon();
            fileBytes = PartitionDirectory.size(file);
        }
    }

    /** Ends writing after a failure, and discards uncommitted changes. */
    void abandon() {
        writable = false;
        close();
    }

    /** Frees the file's resources; a later read opens it again. Never throws and never writes. */
    public void close() {
        if (store != null) {
            store.closeImmediately();
            store = null;
            blocks = null;
        }
    }

    /** Renames the file, replacing any other of that name. */
    public void moveTo(Path target) {
        close();
        DiskErrors.run("cannot rename", file, () -> disk.move(file, target));
        file = target;
    }

    void delete() {
        close();
        DiskErrors.run("cannot delete", file, () -> disk.delete(file));
    }

    private void access(String what, Consumer<MVMap<Long, StoredBlock>> action) {
        try {
            action.accept(map());
        } catch (RuntimeException e) {
            throw failure(what, e);
        }
    }

    private MVMap<Long, StoredBlock> map() {
        if (blocks == null) {
            store = openStore();
            blocks = store.openMap(
                    MAP,
                    new MVMap.Builder<Long, StoredBlock>()
                            .keyType(LongDataType.INSTANCE)
                            .valueType(new BlockType()));
        }
        return blocks;
    }

    private MVStore openStore() {
        MVStore.Builder builder = new MVStore.Builder()
                .fileName(disk.scheme() + file)
                .autoCommitDisabled()
                // 0 disables automatic commits. A batch is bounded anyway.
                .autoCommitBufferSize(0)
                .cacheSize(cachesPages ? PAGE_CACHE_MEGABYTES : 0)
                .pageSplitSize(PAGE_SPLIT_BYTES)
                .cacheConcurrency(1);
        MVStore opened;
        try {
            opened = (writable ? builder : builder.readOnly()).open();
        } catch (RuntimeException e) {
            throw DiskErrors.of("cannot open", file, e);
        }
        opened.setVersionsToKeep(0);
        opened.setRetentionTime(0);
        return opened;
    }

    private StorageException failure(String what, RuntimeException e) {
        return e instanceof StorageException known ? known : DiskErrors.of("cannot " + what, file, e);
    }
}
