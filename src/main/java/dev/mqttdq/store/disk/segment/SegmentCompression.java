package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.journal.PartitionJournal;
import dev.mqttdq.store.engine.PartitionLog.LiveRecords;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Rewrites one segment that accepts no more appends into a smaller file, in steps between which the partition does its
 * other work. The new file has full, compressed blocks, and lacks the overhead of small commits. Nothing is written
 * until a sample has shown that this saves a quarter. Belongs to the partition's thread.
 */
public final class SegmentCompression implements AutoCloseable {

    /** The bytes that one step copies. Appends wait for the step, which takes a few milliseconds. */
    private static final long STEP_BYTES = 256 * 1024;

    private static final long SAMPLE_BYTES = 1024 * 1024;

    /**
     * Records are deflated only if that shrinks them to this share of their size, and the file is rewritten only if it
     * shrinks to this share.
     */
    private static final double MAX_SHARE = 0.75;

    /** Each commit adds about 8 KB to the file, and appends wait for its fsync. */
    private static final long COMMIT_BYTES = 512 * 1024;

    /** MVStore's header, and the index and padding of a commit. */
    private static final long FILE_BYTES = 20 * 1024;

    private final Segment source;
    private final Segments segments;
    private final PartitionDirectory directory;
    private final PartitionJournal journal;
    private final Totals before;
    private final long endOffset;
    private final Path file;
    private final long now;
    private final boolean deflates;
    private SegmentWriter writer;
    private long nextOffset;
    private long copiedBytes;

    /** The size of the new file as the sample predicts it; 0 until the sample is complete. */
    private long expectedBytes;

    /**
     * @param source from {@link Segments#nextToCompress}
     * @param deflates false only fills the blocks, which keeps reads in any order cheap
     * @param now the wall clock time, in milliseconds since the epoch
     */
    public SegmentCompression(
            Segment source,
            Segments segments,
            PartitionDirectory directory,
            PartitionJournal journal,
            boolean deflates,
            long now) {
        this.source = source;
        this.segments = segments;
        this.directory = directory;
        this.journal = journal;
        this.deflates = deflates;
        this.now = now;
        before = source.unsettled();
        nextOffset = source.firstOffset();
        endOffset = segments.segmentEnd(nextOffset);
        file = directory.rewriting(nextOffset, endOffset);
        writer = new SegmentWriter(file, directory.disk(), nextOffset, now, deflates);
    }

    /** Whether the segment has offsets in {@code [from, to)}. */
    public boolean overlaps(long from, long to) {
        return source.firstOffset() < to && from < endOffset;
    }

    /**
     * Returns whether a further step is needed. If not, the segment is replaced, or not worth compressing.
     *
     * @throws StorageException if it fails or lacks room; it must be closed then
     */
    public boolean step(LiveRecords live) {
        copy(live);
        // A read may have repaired the segment, which replaces it.
        if (!segments.isCompressible(source)) {
            return false;
        }
        boolean complete = nextOffset >= endOffset;
        if (expectedBytes == 0) {
            if (!complete && copiedBytes < SAMPLE_BYTES) {
                return true;
            }
            writer.endBlock();
            double share = (double) writer.encodedBytes() / copiedBytes;
            boolean deflatesWell = share <= MAX_SHARE;
            expectedBytes = FILE_BYTES + (long) (before.bytes() * (deflatesWell ? share : Math.max(1, share)));
            if (expectedBytes > MAX_SHARE * before.fileBytes()) {
                segments.keepAsItIs(source);
                return false;
            }
            if (deflates && !deflatesWell) {
                restartWithoutDeflating();
                return true;
            }
        }
        if (complete || writer.uncommittedBytes() >= COMMIT_BYTES) {
            long unreadBytes = Math.max(0, expectedBytes - writer.encodedBytes());
            directory.requireRoom(writer.uncommittedBytes() + unreadBytes + FILE_BYTES, false);
            if (complete) {
                replaceSource();
            } else {
                writer.flush();
            }
        }
        return !complete;
    }

    /** Starts again with full but uncompressed blocks, because random payloads deflate slowly and hardly shrink. */
    private void restartWithoutDeflating() {
        writer.close();
        nextOffset = source.firstOffset();
        writer = new SegmentWriter(file, directory.disk(), nextOffset, now, false);
    }

    /** Copies the records of one step. It reads them one by one, because only their sizes show where the step ends. */
    private void copy(LiveRecords live) {
        long limit = copiedBytes + STEP_BYTES;
        while (nextOffset < endOffset && copiedBytes < limit && segments.isCompressible(source)) {
            live.read(nextOffset, nextOffset + 1, this::add);
            nextOffset = segments.nextUnsettled(nextOffset + 1);
        }
    }

    private void add(StoredRecord record) {
        writer.add(record);
        copiedBytes += record.size();
    }

    private void replaceSource() {
        Segment rewritten = writer.finish();
        if (rewritten != null) {
            // Save the settled offsets first. Otherwise recovery after a crash would report the records that the new
            // file omits as lost.
            journal.save(segments.endOffset(), true);
            segments.replace(source.firstOffset(), endOffset, rewritten);
            segments.keepAsItIs(rewritten);
        }
    }

    /** Deletes the new file, unless it has replaced the segment. */
    @Override
    public void close() {
        writer.close();
        if (Files.exists(file)) {
            directory.delete(file);
        }
    }
}
