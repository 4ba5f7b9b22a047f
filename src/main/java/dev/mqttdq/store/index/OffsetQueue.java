package dev.mqttdq.store.index;

import java.util.Arrays;
import java.util.function.LongPredicate;

/** A FIFO queue of offsets in a primitive array. Not thread-safe. */
final class OffsetQueue {

    private long[] offsets = new long[1];
    private int start;
    private int end;

    int size() {
        return end - start;
    }

    long get(int index) {
        return offsets[start + index];
    }

    void add(long offset) {
        if (end == offsets.length) {
            resize();
        }
        offsets[end++] = offset;
    }

    /** Removes the offset at this index. This takes time in proportion to the index, so it is fast near the front. */
    void remove(int index) {
        System.arraycopy(offsets, start, offsets, start + 1, index);
        start++;
    }

    /**
     * Removes the offsets that are no longer live and frees their memory, but only if the array is over twice as large
     * as needed.
     */
    void shrinkTo(int liveCount, LongPredicate isLive) {
        if (offsets.length <= 2 * liveCount + 8) {
            return;
        }
        int kept = start;
        for (int i = start; i < end; i++) {
            if (isLive.test(offsets[i])) {
                offsets[kept++] = offsets[i];
            }
        }
        end = kept;
        resize();
    }

    private void resize() {
        int size = size();
        offsets = Arrays.copyOfRange(offsets, start, end + size / 4 + 2);
        start = 0;
        end = size;
    }
}
