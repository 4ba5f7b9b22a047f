package dev.mqttdq.store.disk.segment;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.record.Block;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.store.record.StoredRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Copies records to a new segment, with the same offsets and new positions. Not thread-safe. */
public final class SegmentWriter implements AutoCloseable {

    private static final long COMMIT_BYTES = 4L * 1024 * 1024;

    private final Segment target;
    private final long now;
    private final List<Block> full = new ArrayList<>();
    private BlockBuilder open;
    private long committedTo;
    private boolean finished;

    /** @param now the wall clock time, in milliseconds since the epoch */
    public SegmentWriter(Path file, Disk disk, long firstOffset, long now) {
        this.target = Segment.create(file, disk, firstOffset, 0);
        this.now = now;
        this.open = new BlockBuilder(firstOffset, 0);
    }

    /** Adds a record, unless there is one of its offset or a later one. */
    public void add(StoredRecord record) {
        if (record.offset() < open.endOffset()) {
            return;
        }
        if (record.offset() > open.endOffset() || !open.hasRoom(record.size())) {
            if (open.length() > 0) {
                full.add(open.build(now));
            }
            if (open.endPosition() - committedTo > COMMIT_BYTES) {
                commit();
            }
            open = new BlockBuilder(record.offset(), open.endPosition());
        }
        open.add(record);
    }

    private void commit() {
        target.append(full, null);
        full.clear();
        committedTo = open.endPosition();
    }

    /** Completes and fsyncs the file; returns null if there are no records, and so no file is needed. */
    public @Nullable Segment finish() {
        if (open.length() == 0) {
            return null;
        }
        full.add(open.build(now));
        commit();
        target.seal();
        finished = true;
        return target;
    }

    /** Deletes a file that is not complete. */
    @Override
    public void close() {
        if (!finished) {
            target.delete();
        }
    }
}
