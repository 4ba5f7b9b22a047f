package dev.mqttdq.store.disk.segment;

import dev.mqttdq.store.engine.Totals;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the segments to compact. A record is <i>live</i> until its message is delivered or dropped. A segment is
 * compacted if less than an eighth of it is live, or less than half if that also holds for all segments together. The
 * files therefore take at most about twice the live size, and a log that is consumed in order is rarely compacted. A
 * compaction always frees more than it writes.
 *
 * <p>Adjacent segments are merged, to avoid many small files.
 */
public final class CompactionPlan {

    /** The maximum overhead of a live record whose neighbours are not live. */
    static final int RECORD_BYTES = 64;
    /** The maximum overhead of a file. */
    private static final int FILE_BYTES = 64 * 1024;

    private CompactionPlan() {}

    /**
     * The live records of one or more adjacent segments.
     *
     * @param from the first offset
     * @param to the offset after the last
     * @param rewrittenBytes the compacted size without the file overhead
     * @param compressed whether a segment is compressed, so that its replacement must be too
     */
    public record Fill(long from, long to, Totals left, long rewrittenBytes, boolean compressed) {

        /** Creates the fill of uncompressed segments. */
        Fill(long from, long to, Totals left) {
            this(from, to, left, left.bytes() + left.messages() * RECORD_BYTES, false);
        }

        /** The size of the compacted file. */
        public long rewrittenFileBytes() {
            return rewrittenBytes() + FILE_BYTES;
        }

        /** What a compaction reads or writes, whichever is more. */
        long copiedBytes() {
            return Math.max(left.bytes(), rewrittenBytes);
        }

        boolean isSparse() {
            return 2 * rewrittenBytes() < left.fileBytes();
        }

        /** Whether less than half is live. */
        boolean isMostlyEmpty() {
            return 2 * rewrittenFileBytes() < left.fileBytes();
        }

        /** Whether less than an eighth is live. */
        boolean isNearlyEmpty() {
            return 8 * rewrittenFileBytes() < left.fileBytes();
        }

        Fill and(Fill next) {
            return new Fill(
                    from,
                    next.to,
                    left.plus(next.left),
                    rewrittenBytes + next.rewrittenBytes,
                    compressed || next.compressed);
        }
    }

    /**
     * Chooses the segments whose compaction frees the most space.
     *
     * @param fills all segments that accept no more appends, in order
     * @param maxBytes the maximum size to copy in one step, unless a single segment exceeds it
     * @return null if no compaction is worthwhile
     */
    public static @Nullable Fill choose(List<Fill> fills, long maxBytes) {
        if (fills.isEmpty()) {
            return null;
        }
        boolean thorough = fills.stream().reduce(Fill::and).orElseThrow().isMostlyEmpty();
        Fill best = null;
        Fill run = null;
        for (Fill fill : fills) {
            if (!fill.isSparse()) {
                run = null;
            } else if (run == null || run.and(fill).copiedBytes() > maxBytes) {
                run = fill;
            } else {
                run = run.and(fill);
            }
            if (run != null && isWorthIt(run, thorough) && (best == null || gain(run) > gain(best))) {
                best = run;
            }
        }
        return best;
    }

    private static boolean isWorthIt(Fill run, boolean thorough) {
        return thorough ? run.isMostlyEmpty() : run.isNearlyEmpty();
    }

    private static long gain(Fill fill) {
        return fill.left().fileBytes() - fill.rewrittenFileBytes();
    }
}
