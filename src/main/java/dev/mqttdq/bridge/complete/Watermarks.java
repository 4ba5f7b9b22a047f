package dev.mqttdq.bridge.complete;

import dev.mqttdq.store.PartitionSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the time up to which a bridge's messages have left its partitions. A <i>watermark</i> says that every message
 * from before some time is stored below certain offsets. It is <i>passed</i> once all those offsets are settled.
 *
 * <p>The arrival time of the oldest queued message would not do. An import or a resend puts any time at the head of a
 * partition, and the backlog of a source broker arrives long after it was published. Not thread-safe.
 */
final class Watermarks {

    static final long NONE = Long.MIN_VALUE;

    /** Beyond this number, every second one is forgotten, so that a long outage only makes the steps coarser. */
    static final int MAX_MARKS = 256;

    private record Mark(long millis, long[] endOffsets) {}

    private final List<Mark> marks = new ArrayList<>();
    private long spacingMillis;

    /** Records that these partitions hold, or have held, every message from before this time. */
    void add(long millis, List<PartitionSnapshot> partitions) {
        long[] ends =
                partitions.stream().mapToLong(PartitionSnapshot::endOffset).toArray();
        int last = marks.size() - 1;
        if (last >= 0 && millis <= marks.get(last).millis) {
            return;
        }
        boolean isRedundant = last >= 0 && Arrays.equals(marks.get(last).endOffsets, ends);
        boolean isTooClose = last >= 1 && marks.get(last).millis - marks.get(last - 1).millis < spacingMillis;
        if (isRedundant || isTooClose) {
            marks.remove(last);
        }
        marks.add(new Mark(millis, ends));
        if (marks.size() > MAX_MARKS) {
            for (int i = marks.size() - 2; i > 0; i -= 2) {
                marks.remove(i);
            }
            spacingMillis = (millis - marks.get(0).millis) / marks.size();
        }
    }

    /** Removes the passed watermarks, and returns the time of the latest; {@link #NONE} if none is passed. */
    long takePassed(List<PartitionSnapshot> partitions) {
        long passed = NONE;
        while (!marks.isEmpty() && isPassed(marks.get(0), partitions)) {
            passed = marks.remove(0).millis;
        }
        if (marks.isEmpty()) {
            spacingMillis = 0;
        }
        return passed;
    }

    private static boolean isPassed(Mark mark, List<PartitionSnapshot> partitions) {
        return IntStream.range(0, partitions.size())
                .allMatch(index -> partitions.get(index).firstOffset() >= mark.endOffsets[index]);
    }

    int size() {
        return marks.size();
    }
}
