package dev.mqttdq.store.disk.segment;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.store.record.CompressedBlock;
import dev.mqttdq.store.record.StoredBlock;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies records to a new segment, with the same offsets (sequence numbers) at new byte positions. The file is created
 * with the first commit. Not thread-safe.
 */
public final class SegmentWriter implements AutoCloseable {

    private static final long COMMIT_BYTES = 4L * 1024 * 1024;

    private final Path file;
    private final Disk disk;
    private final long firstOffset;
    private final long now;
    private final boolean compresses;
    private final List<StoredBlock> uncommitted = new ArrayList<>();
    private @Nullable Segment target;
    private BlockBuilder open;
    private long encodedBytes;
    private long committedBytes;
    private boolean finished;

    /**
     * @param now the wall clock time, in milliseconds since the epoch
     * @param compresses whether it writes {@link CompressedBlock}s
     */
    public SegmentWriter(Path file, Disk disk, long firstOffset, long now, boolean compresses) {
        this.file = file;
        this.disk = disk;
        this.firstOffset = firstOffset;
        this.now = now;
        this.compresses = compresses;
        this.open = new BlockBuilder(firstOffset, 0);
    }

    /** Adds a record, unless there is one of its offset or a later one. */
    public void add(StoredRecord record) {
        if (record.offset() < open.endOffset()) {
            return;
        }
        if (record.offset() > open.endOffset() || !open.hasRoom(record.size())) {
            endBlock();
            if (uncommittedBytes() > COMMIT_BYTES) {
                commit();
            }
            open = new BlockBuilder(record.offset(), open.endPosition());
        }
        open.add(record);
    }

    /** Encodes the records that are in no complete block yet. */
    void endBlock() {
        if (open.length() > 0) {
            Block block = open.build(now);
            StoredBlock encoded = compresses ? CompressedBlock.of(block) : block;
            uncommitted.add(encoded);
            encodedBytes += encoded.encodedBytes();
            open = new BlockBuilder(open.endOffset(), open.endPosition());
        }
    }

    /** The size of all complete blocks. */
    long encodedBytes() {
        return encodedBytes;
    }

    /** The size of the complete blocks that are not in the file yet. */
    long uncommittedBytes() {
        return encodedBytes - committedBytes;
    }

    /** Writes and fsyncs the complete blocks, which shortens the fsync of {@link #finish}. */
    void flush() {
        commit().sync();
    }

    private Segment commit() {
        if (target == null) {
            target = Segment.create(file, disk, firstOffset, 0);
        }
        if (!uncommitted.isEmpty()) {
            target.append(uncommitted, null);
            uncommitted.clear();
            committedBytes = encodedBytes;
        }
        return target;
    }

    /** Completes and fsyncs the file; returns null if there are no records, and so no file is needed. */
    public @Nullable Segment finish() {
        endBlock();
        if (encodedBytes == 0) {
            return null;
        }
        Segment written = commit();
        written.seal();
        finished = true;
        return written;
    }

    /** Deletes a file that is not complete. */
    @Override
    public void close() {
        if (!finished && target != null) {
            target.delete();
        }
    }
}
