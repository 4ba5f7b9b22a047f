package dev.mqttdq.store.disk;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.Block;
import dev.mqttdq.store.BlockBuilder;
import dev.mqttdq.store.SettledOffsets;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.Totals;
import dev.mqttdq.store.disk.CompactionPlan.Fill;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a partition in order: appends to the last, reads from all, deletes those of which nothing is left.
 *
 * <p>A group that does not fill a block goes to the {@link Journal} and stays in memory; when it would fill one with those
 * before, all of them go to a file. So a file gets whole blocks only, each once. Not thread-safe; owned by the partition's
 * thread.
 */
final class Segments {

    /** MVStore keeps a buffer as large as the last write; beyond this, it is rather opened anew. */
    static final long LARGE_GROUP_BYTES = 1024 * 1024;

    /** What a group takes beside its records, at most. */
    private static final int OVERHEAD_BYTES = 128 * 1024;

    /** So many files that are only read are open at a time. */
    private static final int OPEN_READERS = 2;

    private final PartitionDirectory directory;
    private final SettledOffsets settled;
    /** By the first offset that each may hold. */
    private final TreeMap<Long, Segment> segments = new TreeMap<>();

    private final Deque<Segment> readers = new ArrayDeque<>();
    /** Files whose place another has taken, to be deleted. */
    private final List<Segment> replaced = new ArrayList<>();

    private Totals totals = Totals.NONE;
    private long endOffset;
    /** The one whose file is written to; it is one of the segments once something is committed. */
    private @Nullable Segment tail;
    /** The last segment, where only the journal has its records. */
    private @Nullable Segment kept;
    /** Null where there is none to write to; what is kept may stand in one from before a failure. */
    private @Nullable Journal journal;

    private @Nullable Block lastRead;

    Segments(PartitionDirectory directory, SettledOffsets settled) {
        this.directory = directory;
        this.settled = settled;
    }

    /** Takes over a segment found on disk. */
    void adopt(Segment segment) {
        segment.count(settled);
        add(segment);
    }

    /** Takes over what only the journal of an earlier process holds; it stays there until it gets into a file. */
    void adopt(Block left) {
        adopt(keep(left));
    }

    private void add(Segment segment) {
        segments.put(segment.firstOffset(), segment);
        totals = totals.plus(segment.left());
    }

    private void remove(Segment segment) {
        segments.remove(segment.firstOffset());
        totals = totals.minus(segment.left());
        readers.remove(segment);
        lastRead = null;
        if (segment.equals(tail)) {
            tail = null;
        }
    }

    /** Notes how much more is left of a segment, and the size of its file. */
    private void change(Segment segment, long messages, long bytes) {
        Totals before = segment.left();
        segment.leave(before.messages() + messages, before.bytes() + bytes);
        totals = totals.minus(before).plus(segment.left());
    }

    /** Puts another file in the place of a segment, or nothing. */
    void replace(Segment segment, @Nullable Segment replacement) {
        remove(segment);
        if (replacement != null) {
            adopt(replacement);
            replacement.close();
        }
    }

    /** What is left of each segment that is not written to any more, in order. */
    List<Fill> fills() {
        return segments.values().stream()
                .filter(this::isComplete)
                .map(this::fill)
                .toList();
    }

    private boolean isComplete(Segment segment) {
        return !segment.equals(tail) && !segment.equals(kept);
    }

    private Fill fill(Segment segment) {
        return new Fill(segment.firstOffset(), segmentEnd(segment.firstOffset()), segment.left());
    }

    /** Ends the file that is being written where it is larger than this and hardly anything of it is left. */
    void sealSparseTail(long bytes) {
        if (tail != null && tail.fileBytes() > bytes && fill(tail).isNearlyEmpty()) {
            sealTail();
        }
    }

    /**
     * Puts one segment in the place of all of {@code [from, to)}, none of which is written to any more. All of them that it
     * lacks must be recorded as ended, and forced to the device.
     */
    void replace(long from, long to, Segment rewritten) {
        rewritten.count(settled);
        rewritten.moveTo(directory.segment(from, to));
        // From here on the others are forgotten, whether they are deleted or not.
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

    /** Deletes the files that others have taken the place of, once that cannot be undone. */
    private void deleteReplaced() {
        if (!replaced.isEmpty()) {
            directory.sync();
            replaced.forEach(Segment::delete);
            replaced.clear();
        }
    }

    /** Counts anew what has not ended in the segment of this offset, if there is one. */
    void recount(long offset) {
        Map.Entry<Long, Segment> entry = segments.floorEntry(offset);
        if (entry != null) {
            Totals before = entry.getValue().left();
            entry.getValue().count(settled);
            totals = totals.minus(before).plus(entry.getValue().left());
        }
    }

    Segment segment(long offset) {
        Map.Entry<Long, Segment> entry = segments.floorEntry(offset);
        if (entry == null) {
            throw new IllegalStateException("no segment holds offset " + offset);
        }
        return entry.getValue();
    }

    /** The offset behind the last that the segment of this one may hold. */
    long segmentEnd(long offset) {
        Long next = segments.higherKey(offset);
        return next == null ? endOffset : next;
    }

    /** Appending goes on with this offset. */
    void continueAt(long offset) {
        endOffset = offset;
        if (kept != null && kept.endOffset() < offset) {
            // A block has no gaps.
            finishTail();
        }
    }

    Totals totals() {
        return totals;
    }

    long endOffset() {
        return endOffset;
    }

    /** Bytes of all files, the journal among them. */
    long fileBytes() {
        return totals.fileBytes() + (journal == null ? 0 : Journal.FILE_BYTES);
    }

    /**
     * Appends messages as one group: all of them are stored when this returns, none when it throws.
     *
     * @param segmentBytes how large a file may become
     * @param sync whether to force them to the device
     * @return what the record of each takes, in bytes
     */
    int[] append(List<Append> messages, long now, long segmentBytes, boolean sync) {
        long bytes = messages.stream().mapToLong(Append::bound).sum();
        directory.requireRoom(bytes + OVERHEAD_BYTES, false);
        int[] sizes = new int[messages.size()];
        try {
            Block open = kept == null ? null : kept.kept();
            Segment target;
            if (isSmall(open, bytes)) {
                target = keep(open, blocks(open, messages, now, sizes).get(0), sync);
            } else {
                target = openTail(bytes + (open == null ? 0 : open.length()), segmentBytes, sync);
                store(target, blocks(open, messages, now, sizes), sync);
                if (bytes > LARGE_GROUP_BYTES) {
                    target.close();
                }
            }
            change(target, messages.size(), Arrays.stream(sizes).sum());
            endOffset = target.endOffset();
            return sizes;
        } catch (RuntimeException | OutOfMemoryError e) {
            closeJournal();
            abandonTail(e);
            throw e;
        }
    }

    private void abandonTail(Throwable failure) {
        try {
            abandonTail();
        } catch (StorageException e) {
            failure.addSuppressed(e);
        }
    }

    /** Whether a group does not fill the open block, and the journal can take it. */
    private boolean isSmall(@Nullable Block open, long bytes) {
        if (open == null) {
            return bytes < BlockBuilder.FULL_BYTES;
        }
        return open.length() + bytes < BlockBuilder.FULL_BYTES && journal != null && journal.hasRoom(bytes);
    }

    /** The records of a group, behind those that only the journal has. */
    private List<Block> blocks(@Nullable Block open, List<Append> messages, long now, int[] sizes) {
        List<Block> blocks = new ArrayList<>();
        BlockBuilder builder = open == null
                ? new BlockBuilder(endOffset, tail == null ? 0 : tail.endPosition())
                : new BlockBuilder(open);
        for (int i = 0; i < sizes.length; i++) {
            if (!builder.hasRoom(messages.get(i).bound())) {
                blocks.add(builder.build(now));
                builder = new BlockBuilder(builder.endOffset(), builder.endPosition());
            }
            sizes[i] = builder.add(messages.get(i));
        }
        blocks.add(builder.build(now));
        return blocks;
    }

    /** Adds a group to what only the journal has, which is {@code longer} then. */
    private Segment keep(@Nullable Block open, Block longer, boolean sync) {
        if (journal == null) {
            journal = Journal.create(directory);
        }
        if (open == null) {
            journal.restart();
        }
        journal.add(open == null ? longer : longer.behind(open), sync);
        return keep(longer);
    }

    private Segment keep(Block longer) {
        if (kept == null) {
            kept = Segment.of(longer, directory.journal(), directory.disk());
            add(kept);
        } else {
            kept.keep(longer);
        }
        return kept;
    }

    /** Makes blocks part of a file; among them is what only the journal had. */
    private void store(Segment target, List<Block> blocks, boolean sync) {
        target.append(blocks, sync);
        Totals moved = Totals.NONE;
        if (kept != null) {
            moved = kept.left();
            remove(kept);
            kept = null;
        }
        segments.put(target.firstOffset(), target);
        change(target, moved.messages(), moved.bytes());
    }

    /** The segment whose file is written to, or the next one where it would become too large. */
    private Segment openTail(long bytes, long segmentBytes, boolean sync) {
        if (tail != null && tail.fileBytes() + bytes > segmentBytes) {
            sealTail();
        }
        if (tail == null) {
            long first = kept == null ? endOffset : kept.firstOffset();
            long position = kept == null ? 0 : kept.startPosition();
            tail = Segment.create(directory.segment(first), directory.disk(), first, position);
            if (sync) {
                tail.sync();
                directory.sync();
            }
        }
        return tail;
    }

    /** Gives the last file its final form, with all that the journal holds. */
    private void finishTail() {
        Block open = kept == null ? null : kept.kept();
        if (open != null) {
            store(openTail(0, Long.MAX_VALUE, true), List.of(open), true);
        }
        sealTail();
    }

    private void sealTail() {
        Segment full = tail;
        if (full != null) {
            tail = null;
            full.seal();
            change(full, 0, 0);
        }
    }

    /** Leaves the last file as it is committed; what comes next begins a new one. */
    void abandonTail() {
        Segment abandoned = tail;
        tail = null;
        if (abandoned != null) {
            abandoned.abandon();
            if (abandoned.isEmpty()) {
                abandoned.delete();
            }
        }
    }

    /** The block that holds an offset, or else the next one of its segment; null where there is neither. */
    @Nullable
    Block blockFrom(long offset) {
        Block block = lastRead;
        if (block == null || !block.contains(offset)) {
            Segment segment = segment(offset);
            if (isComplete(segment)) {
                rememberReader(segment);
            }
            block = segment.blockFrom(offset);
            lastRead = block != null && block.length() <= BlockBuilder.FULL_BYTES ? block : null;
        }
        return block;
    }

    boolean hasOpenFiles() {
        return !readers.isEmpty() || tail != null && tail.isOpen();
    }

    /** Frees the buffers of all segments; the next access reopens them. */
    void closeFiles() {
        readers.forEach(Segment::close);
        readers.clear();
        if (tail != null) {
            tail.close();
        }
    }

    private void rememberReader(Segment segment) {
        readers.remove(segment);
        readers.addLast(segment);
        if (readers.size() > OPEN_READERS) {
            readers.removeFirst().close();
        }
    }

    void settle(long offset, int bytes) {
        change(segment(offset), -1, -bytes);
    }

    boolean hasConsumed(long keptTailBytes) {
        return segments.size() > totals.inUse()
                && segments.values().stream().anyMatch(segment -> isConsumed(segment, keptTailBytes));
    }

    /** Deletes the files of which nothing is left; the one being written only when it is larger than this. */
    void deleteConsumed(long keptTailBytes) {
        deleteReplaced();
        for (Segment segment : List.copyOf(segments.values())) {
            if (isConsumed(segment, keptTailBytes)) {
                remove(segment);
                segment.delete();
            }
        }
    }

    private boolean isConsumed(Segment segment, long keptTailBytes) {
        return segment.left().messages() == 0
                && (isComplete(segment) || (segment.equals(tail) && segment.fileBytes() > keptTailBytes));
    }

    /** Deletes the first files, of which nothing is left, but never the last: its name tells where the partition goes on. */
    void deleteFirstConsumed() {
        while (segments.size() > 1 && segments.firstEntry().getValue().left().messages() == 0) {
            Segment first = segments.firstEntry().getValue();
            remove(first);
            first.delete();
        }
    }

    /** Closes all files; the one being written gets its final form, and all that the journal holds. */
    void close() {
        try {
            finishTail();
            closeJournal();
            directory.delete(directory.journal());
        } finally {
            closeJournal();
            segments.values().forEach(Segment::close);
            abandonTail();
        }
    }

    private void closeJournal() {
        if (journal != null) {
            journal.close();
            journal = null;
        }
    }
}
