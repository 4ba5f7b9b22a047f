package dev.mqttdq.store.disk.segment;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.store.record.Block;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * The open read-only segments of a partition, and its recently read blocks. Sequential reading needs few of either.
 * Message groups are read from all over the log, and opening a segment costs many times more than a read. So many
 * segments then stay open, without a page cache each. Not thread-safe; owned by the partition's thread.
 */
final class SegmentReaders {

    private static final int SEQUENTIAL_SEGMENTS = 2;

    /**
     * The number of open segments for scattered reads. Together they hold about four times the size of the heap on
     * disk, and take about a twentieth of the heap.
     */
    private static final int SCATTERED_SEGMENTS = Math.min(256, 4 * MemoryBudget.OF_PROCESS.openSegments());

    private static final int SCATTERED_BLOCKS = 32;

    // In both, the most recently used comes first.
    private final Deque<Segment> open = new ArrayDeque<>();
    private final Deque<Block> blocks = new ArrayDeque<>();

    private boolean scattered;

    void setScattered(boolean enabled) {
        scattered = enabled;
    }

    /** Null if no recent block holds the offset. */
    @Nullable
    Block cached(long offset) {
        Block last = blocks.peekFirst();
        if (last == null || last.contains(offset)) {
            return last;
        }
        for (Iterator<Block> all = blocks.iterator(); all.hasNext(); ) {
            Block block = all.next();
            if (block.contains(offset)) {
                all.remove();
                blocks.addFirst(block);
                return block;
            }
        }
        return null;
    }

    void cache(Block block) {
        blocks.addFirst(block);
        keepBlocks(scattered ? SCATTERED_BLOCKS : 1);
    }

    private void keepBlocks(int count) {
        while (blocks.size() > count) {
            blocks.removeLast();
        }
    }

    /** Call it before a read-only segment is read. */
    void use(Segment segment) {
        segment.cachePages(!scattered);
        open.remove(segment);
        open.addFirst(segment);
        while (open.size() > (scattered ? SCATTERED_SEGMENTS : SEQUENTIAL_SEGMENTS)) {
            open.removeLast().close();
        }
    }

    /** The segment has left the log. */
    void forget(Segment segment) {
        open.remove(segment);
        blocks.clear();
    }

    boolean hasOpenFiles() {
        return !open.isEmpty();
    }

    void close() {
        open.forEach(Segment::close);
        open.clear();
        keepBlocks(1);
    }
}
