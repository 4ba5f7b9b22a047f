package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.journal.PartitionJournal;
import dev.mqttdq.store.disk.segment.CompactionPlan.Fill;
import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.store.record.StoredRecord;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a partition in order. It appends to the last, reads from all, and deletes those whose messages are
 * all <em>settled</em>, which means delivered or dropped.
 *
 * <p>A small batch goes to the {@link PartitionJournal}, and stays in memory until later batches make a
 * <em>commit</em>, a write to the segment file, worthwhile. A segment file therefore gets each block once. The
 * <em>tail</em> is the active segment, a <em>sealed</em> one accepts no more appends, and a <em>consumed</em> one is
 * fully settled. Confined to the partition's thread.
 */
public final class Segments {

    /** A smaller file is not compressed. It would not shrink by much, because each file has a fixed overhead. */
    private static final long MIN_COMPRESSED_FILE_BYTES = 48 * 1024;

    /**
     * A segment with a smaller share of unsettled bytes is not compressed. It is being drained, and will soon be
     * deleted.
     */
    private static final double MIN_COMPRESSED_SHARE = 0.9;

    private final PartitionDirectory directory;
    private final SettledOffsets settled;
    private final PartitionJournal journal;
    private final FsyncTimer fsyncs;
    /** The segments by the first offset that each may hold. */
    private final TreeMap<Long, Segment> segments = new TreeMap<>();

    /** Those of {@link #segments} that are not known to be unfit for compression. */
    private final TreeMap<Long, Segment> compressionCandidates = new TreeMap<>();

    private final SegmentReaders readers = new SegmentReaders();
    /** Segments that a compaction has replaced, to be deleted. */
    private final List<Segment> replaced = new ArrayList<>();

    private Totals totals = Totals.NONE;
    private long endOffset;
    /** The segment being written. It joins {@link #segments} with its first commit. */
    private @Nullable Segment tail;
    /** The last segment, if only the journal has its records. */
    private @Nullable Segment journalOnly;

    public Segments(
            PartitionDirectory directory, SettledOffsets settled, PartitionJournal journal, InstantSource clock) {
        fsyncs = new FsyncTimer(clock);
        this.journal = journal;
        this.directory = directory;
        this.settled = settled;
    }

    /** Takes over a segment found on disk. */
    public void adopt(Segment segment) {
        segment.count(settled);
        add(segment);
    }

    /**
     * Takes over the records that only an earlier process's journal holds. They stay there until they are written to a
     * segment.
     */
    public void adopt(Block inherited) {
        journal.inheritBatches();
        adopt(holdJournalOnly(inherited));
    }

    private void add(Segment segment) {
        segments.put(segment.firstOffset(), segment);
        compressionCandidates.put(segment.firstOffset(), segment);
        totals = totals.plus(segment.unsettled());
    }

    private void remove(Segment segment) {
        segments.remove(segment.firstOffset());
        compressionCandidates.remove(segment.firstOffset());
        totals = totals.minus(segment.unsettled());
        readers.forget(segment);
        if (segment.equals(tail)) {
            tail = null;
        }
    }

    /** Updates the unsettled totals and the file size of a segment. */
    private void updateTotals(Segment segment, long messages, long bytes) {
        Totals before = segment.unsettled();
        segment.setUnsettled(before.messages() + messages, before.bytes() + bytes, settled);
        totals = totals.minus(before).plus(segment.unsettled());
    }

    /** Replaces a segment, or removes it. Nothing changes if the replacement cannot be read. */
    public void replace(Segment segment, @Nullable Segment replacement) {
        if (replacement != null) {
            try {
                replacement.count(settled);
            } finally {
                replacement.close();
            }
        }
        remove(segment);
        segment.close();
        if (replacement != null) {
            add(replacement);
        }
    }

    /** The live records of each sealed segment, in order. */
    public List<Fill> fills() {
        return segments.values().stream()
                .filter(this::isComplete)
                .map(this::fill)
                .toList();
    }

    /**
     * Returns the newest segment that is {@link #isCompressible}, because it will stay on disk longest; null if there
     * is none.
     */
    public @Nullable Segment nextToCompress() {
        Iterator<Segment> newestFirst =
                compressionCandidates.descendingMap().values().iterator();
        while (newestFirst.hasNext()) {
            Segment segment = newestFirst.next();
            if (isCompressible(segment)) {
                return segment;
            }
            if (isComplete(segment)) {
                // A sealed segment only loses messages, so it will never qualify.
                newestFirst.remove();
            }
        }
        return null;
    }

    /** Whether it is a sealed, intact and uncompressed segment of this log, and nearly all unsettled. */
    boolean isCompressible(Segment segment) {
        if (!segment.equals(compressionCandidates.get(segment.firstOffset())) || !isComplete(segment)) {
            return false;
        }
        if (segment.isCompressed() || segment.isScanned()) {
            return false;
        }
        Totals left = segment.unsettled();
        boolean isLarge = left.fileBytes() >= MIN_COMPRESSED_FILE_BYTES;
        return isLarge && left.messages() > 0 && left.diskShare() >= MIN_COMPRESSED_SHARE * left.fileBytes();
    }

    /** Excludes a segment from compression until the log is opened again. */
    void keepAsItIs(Segment segment) {
        compressionCandidates.remove(segment.firstOffset(), segment);
    }

    /** The first unsettled offset from this one on. */
    long nextUnsettled(long offset) {
        return settled.next(offset);
    }

    /**
     * Estimates how many of the oldest messages must be dropped to meet this limit. The disk space per message differs
     * from segment to segment.
     */
    public long countOverflow(long maxTotalBytes) {
        long excess = totals.diskShare() - maxTotalBytes;
        long messages = 0;
        for (Segment oldest : segments.values()) {
            messages += oldest.unsettled().messagesIn(excess);
            excess -= oldest.unsettled().diskShare();
        }
        return messages;
    }

    /** The disk bytes of the unsettled messages in the oldest segment that has any; 0 if there is none. */
    public long oldestShare() {
        return segments.values().stream()
                .mapToLong(segment -> segment.unsettled().diskShare())
                .filter(share -> share > 0)
                .findFirst()
                .orElse(0);
    }

    private boolean isComplete(Segment segment) {
        return !segment.equals(tail) && !segment.equals(journalOnly);
    }

    private Fill fill(Segment segment) {
        long from = segment.firstOffset();
        Totals left = segment.unsettled();
        if (segment.isCompressed()) {
            return new Fill(from, segmentEnd(from), left, left.diskShare(), true);
        }
        return new Fill(from, segmentEnd(from), left);
    }

    /** Seals the active segment if it is larger than this and nearly all settled. */
    public void sealSparseTail(long bytes) {
        if (tail != null && tail.fileBytes() > bytes && fill(tail).isNearlyEmpty()) {
            sealTail();
        }
    }

    /**
     * Replaces the sealed segments of {@code [from, to)} with a compacted one. The settlements of all omitted records
     * must be durable.
     */
    public void replace(long from, long to, Segment rewritten) {
        // Read a block to test the new file, which count() may not do. A file that cannot be read must not replace the
        // only copy.
        rewritten.blockFrom(from);
        rewritten.count(settled);
        rewritten.moveTo(directory.segment(from, to));
        // From here on the old segments are unused, even if deleting them fails.
        for (Segment gone : List.copyOf(segments.subMap(from, to).values())) {
            remove(gone);
            gone.close();
            if (!gone.file().equals(rewritten.file())) {
                replaced.add(gone);
            }
        }
        add(rewritten);
        deleteReplaced();
    }

    /** Deletes replaced files once their replacement is durable. */
    public void deleteReplaced() {
        if (!replaced.isEmpty()) {
            directory.sync();
            replaced.forEach(Segment::delete);
            replaced.clear();
        }
    }

    /**
     * Removes a gap or an undecodable record from the totals, before it is marked as settled. It reads only the block
     * that revealed the loss, because damage is repaired only when a normal read meets it, so a second damaged block
     * would make this call fail.
     */
    public void lose(long from, long to) {
        Map.Entry<Long, Segment> entry = segments.floorEntry(from);
        long end = entry == null ? from : Math.min(to, entry.getValue().endOffset());
        if (entry == null || end <= from) {
            return;
        }
        Block block = blockFrom(from);
        long bytes = 0;
        for (long offset = settled.next(from);
                offset < end && block != null && block.contains(offset);
                offset = settled.next(offset + 1)) {
            bytes += block.record(offset).size();
        }
        updateTotals(entry.getValue(), settled.count(from, end) - (end - from), -bytes);
    }

    public Segment segment(long offset) {
        Map.Entry<Long, Segment> entry = segments.floorEntry(offset);
        if (entry == null) {
            throw new IllegalStateException("no segment holds offset " + offset);
        }
        return entry.getValue();
    }

    /** The end of the offset range of the segment with this offset. */
    public long segmentEnd(long offset) {
        Long next = segments.higherKey(offset);
        return next == null ? endOffset : next;
    }

    /** Sets the offset of the next append. */
    public void continueAt(long offset) {
        endOffset = offset;
        if (journalOnly != null && journalOnly.endOffset() < offset) {
            // A block cannot contain a gap, so the journal's block ends here.
            finishTail();
        }
    }

    /** Whether the device's fsyncs take so long that they limit the rate of storing. */
    public boolean hasSlowFsyncs() {
        return fsyncs.isSlow();
    }

    public Totals totals() {
        return totals;
    }

    public long endOffset() {
        return endOffset;
    }

    /**
     * Appends a batch: all messages are stored when this returns, and none if it throws.
     *
     * @param segmentBytes the maximum size of a file
     * @param journalOnlyBytes the maximum size of the records that only the journal has
     * @param sync whether to fsync
     * @return the size of each record
     */
    public int[] append(List<Append> messages, long now, long segmentBytes, long journalOnlyBytes, boolean sync) {
        long bytes = messages.stream().mapToLong(Append::bound).sum();
        int[] sizes = new int[messages.size()];
        try {
            discardSettledJournalOnly(sync);
            Block open = journalOnly == null ? null : journalOnly.journalOnlyRecords();
            long allBytes = bytes + (open == null ? 0 : open.length());
            Segment target = allBytes < journalOnlyBytes ? appendToJournal(open, messages, now, sizes, sync) : null;
            if (target == null) {
                target = openTail(allBytes, segmentBytes, sync);
                store(target, blocks(open, messages, now, sizes), sync);
            }
            updateTotals(target, messages.size(), Arrays.stream(sizes).sum());
            endOffset = target.endOffset();
            return sizes;
        } catch (RuntimeException | OutOfMemoryError e) {
            abandonTail(e);
            throw e;
        }
    }

    /**
     * Discards the records that only the journal has if all are settled and the journal will soon need their pages. At
     * a low rate, messages are delivered long before that, and so never need a segment.
     */
    private void discardSettledJournalOnly(boolean sync) {
        Segment delivered = journalOnly;
        if (delivered == null
                || delivered.unsettled().messages() > 0
                || (tail != null && tail.unsettled().messages() > 0)
                || !journal.hasAgingBatches()) {
            return;
        }
        // Save the settlements first. Otherwise recovery after a crash would report the discarded records as lost.
        journal.save(endOffset, sync);
        // The discarded records leave a gap, after which the active segment cannot continue.
        sealTail();
        remove(delivered);
        journalOnly = null;
        journal.releaseBatches();
    }

    private void abandonTail(Throwable failure) {
        try {
            abandonTail();
        } catch (StorageException e) {
            failure.addSuppressed(e);
        }
    }

    /** The blocks of the records that only the journal has, followed by the batch. */
    private List<Block> blocks(@Nullable Block open, List<Append> messages, long now, int[] sizes) {
        List<Block> blocks = new ArrayList<>();
        BlockBuilder builder =
                new BlockBuilder(open == null ? endOffset : open.firstOffset(), tail == null ? 0 : tail.endPosition());
        for (int i = 0; open != null && i < open.count(); i++) {
            StoredRecord record = open.record(open.firstOffset() + i);
            builder = withRoom(builder, record.size(), blocks, now);
            builder.add(record);
        }
        for (int i = 0; i < sizes.length; i++) {
            builder = withRoom(builder, messages.get(i).bound(), blocks, now);
            sizes[i] = builder.add(messages.get(i));
        }
        blocks.add(builder.build(now));
        return blocks;
    }

    private static BlockBuilder withRoom(BlockBuilder builder, long bytes, List<Block> full, long now) {
        if (builder.hasRoom(bytes)) {
            return builder;
        }
        full.add(builder.build(now));
        return new BlockBuilder(builder.endOffset(), builder.endPosition());
    }

    /** Appends a batch to the journal; returns null if the journal is full or unavailable. */
    private @Nullable Segment appendToJournal(
            @Nullable Block open, List<Append> messages, long now, int[] sizes, boolean sync) {
        BlockBuilder builder = open == null ? new BlockBuilder(endOffset, 0) : new BlockBuilder(open);
        for (int i = 0; i < sizes.length; i++) {
            sizes[i] = builder.add(messages.get(i));
        }
        Block longer = builder.build(now);
        return journal.append(open == null ? longer : longer.behind(open), sync) ? holdJournalOnly(longer) : null;
    }

    private Segment holdJournalOnly(Block longer) {
        if (journalOnly == null) {
            journalOnly = Segment.of(longer, directory.journal(), directory.disk());
            add(journalOnly);
        } else {
            journalOnly.holdJournalOnly(longer);
        }
        return journalOnly;
    }

    /** Writes blocks to a segment file, including the records that only the journal had. */
    private void store(Segment target, List<Block> blocks, boolean sync) {
        target.append(blocks, sync ? fsyncs : null);
        Totals moved = Totals.NONE;
        if (journalOnly != null) {
            moved = journalOnly.unsettled();
            remove(journalOnly);
            journalOnly = null;
        }
        journal.releaseBatches();
        segments.put(target.firstOffset(), target);
        compressionCandidates.put(target.firstOffset(), target);
        updateTotals(target, moved.messages(), moved.bytes());
    }

    /** The active segment, or a new one if it would become too large. */
    private Segment openTail(long bytes, long segmentBytes, boolean sync) {
        if (tail != null && tail.fileBytes() + bytes > segmentBytes) {
            sealTail();
        }
        if (tail == null) {
            long first = journalOnly == null ? endOffset : journalOnly.firstOffset();
            tail = Segment.create(directory.segment(first), directory.disk(), first, 0);
            if (sync) {
                tail.sync();
                directory.sync();
            }
        }
        return tail;
    }

    /** The size of the records that only the journal has. */
    public long journalOnlyBytes() {
        return journalOnly == null ? 0 : journalOnly.fileBytes();
    }

    /** Moves the journal's records into the active segment. */
    public void storeJournalOnly(long segmentBytes, boolean sync) {
        Block open = journalOnly == null ? null : journalOnly.journalOnlyRecords();
        if (open == null) {
            journal.releaseBatches();
            return;
        }
        try {
            Segment target = openTail(open.length(), segmentBytes, sync);
            store(target, blocks(open, List.of(), open.writtenAtMillis(), new int[0]), sync);
        } catch (RuntimeException | OutOfMemoryError e) {
            abandonTail(e);
            throw e;
        }
    }

    private void finishTail() {
        storeJournalOnly(Long.MAX_VALUE, true);
        sealTail();
    }

    private void sealTail() {
        Segment full = tail;
        if (full != null) {
            tail = null;
            full.seal();
            updateTotals(full, 0, 0);
        }
    }

    /** Leaves the active segment at its last commit. The next append starts a new one. */
    public void abandonTail() {
        Segment abandoned = tail;
        tail = null;
        if (abandoned != null) {
            abandoned.abandon();
            if (abandoned.isEmpty()) {
                abandoned.delete();
            }
        }
    }

    /** The block that holds an offset, or else the next one of its segment; null if there is neither. */
    public @Nullable Block blockFrom(long offset) {
        if (segments.floorKey(offset) == null) {
            // A repair has found nothing intact in the first segment.
            return null;
        }
        Block block = readers.cached(offset);
        if (block == null) {
            Segment segment = segment(offset);
            if (isComplete(segment)) {
                readers.use(segment);
            }
            block = segment.blockFrom(offset);
            // A block that reaches beyond its segment is not cached, because it ends with records of a torn or failed
            // commit.
            if (block != null
                    && block.length() <= BlockBuilder.FULL_BYTES
                    && block.endOffset() <= segment.endOffset()) {
                readers.cache(block);
            }
        }
        return block;
    }

    public boolean hasOpenFiles() {
        return readers.hasOpenFiles() || tail != null && tail.isOpen();
    }

    /** Frees the buffers of all segments; the next access reopens them. */
    public void closeFiles() {
        readers.close();
        if (tail != null) {
            tail.close();
        }
    }

    /** Whether records are read in any order. */
    public void expectScatteredReads(boolean scattered) {
        readers.setScattered(scattered);
    }

    public void settle(long offset, int bytes) {
        Segment segment = segment(offset);
        segment.noteSettled(offset, settled);
        updateTotals(segment, -1, -bytes);
    }

    public boolean hasConsumed(long idleTailBytes) {
        return segments.size() > totals.inUse()
                && segments.values().stream().anyMatch(segment -> isConsumed(segment, idleTailBytes));
    }

    /** Deletes fully settled segments; the active one only if it is larger than this. */
    public void deleteConsumed(long idleTailBytes) {
        deleteReplaced();
        for (Segment segment : List.copyOf(segments.values())) {
            if (isConsumed(segment, idleTailBytes)) {
                remove(segment);
                segment.delete();
            }
        }
    }

    /**
     * Deletes all segments, including the active one, and the journal. Every record must be settled in the settled
     * store.
     */
    public void deleteAll() {
        deleteConsumed(0);
        if (journalOnly != null) {
            remove(journalOnly);
            journalOnly = null;
        }
        journal.delete();
    }

    private boolean isConsumed(Segment segment, long idleTailBytes) {
        return segment.unsettled().messages() == 0
                && (isComplete(segment) || (segment.equals(tail) && segment.fileBytes() > idleTailBytes));
    }

    /** Deletes the leading settled segments, but never the last, whose name records the next offset. */
    public void deleteFirstConsumed() {
        while (segments.size() > 1
                && segments.firstEntry().getValue().unsettled().messages() == 0) {
            Segment first = segments.firstEntry().getValue();
            remove(first);
            first.delete();
        }
    }

    /** Moves the journal's records into the active segment, seals it and closes all files. */
    public void close() {
        try {
            finishTail();
        } finally {
            segments.values().forEach(Segment::close);
            abandonTail();
        }
    }
}
