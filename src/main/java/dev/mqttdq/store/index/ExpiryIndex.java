package dev.mqttdq.store.index;

import dev.mqttdq.store.engine.SettledOffsets;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Finds the messages whose Message Expiry Interval has run out, without keeping an entry for each message. It keeps the
 * earliest deadline of each range of 256 offsets. The caller reads a range when it is due, and adds its remaining
 * messages again, in ranges of 16 and then of 1. A message is therefore read at most three times, while there are fewer
 * than {@link #MAX_SPLIT_RANGES}. Not thread-safe; owned by the partition's thread.
 */
public final class ExpiryIndex {

    private static final int RANGE_OFFSETS = 256;
    private static final int SPLIT_FACTOR = 16;

    /**
     * Once there are this many ranges, which take about 2 MB, a due range is no longer split. It keeps its size, and
     * its messages are read more often.
     */
    private static final int MAX_SPLIT_RANGES = 50_000;

    private final SettledOffsets settled;
    private final PriorityQueue<Range> ranges =
            new PriorityQueue<>(Comparator.comparingLong(Range::deadlineMillis).thenComparingLong(Range::from));

    /** The range that the next message may extend. It is not in {@link #ranges} yet. */
    private @Nullable Range growing;

    private int sizeAfterCleanup;

    /** The offsets {@code [from, to)}, none of which expires before the deadline. */
    public record Range(long from, long to, long deadlineMillis) {

        private boolean isUnread() {
            return deadlineMillis == Long.MIN_VALUE;
        }
    }

    public ExpiryIndex(SettledOffsets settled) {
        this.settled = settled;
    }

    /**
     * Adds messages whose deadlines are unknown. They are due at once, so that the caller reads them, one range at a
     * time.
     */
    public void addUnread(long from, long to) {
        long first = settled.next(from);
        if (first < to) {
            ranges.add(new Range(first, to, Long.MIN_VALUE));
        }
    }

    public void add(long offset, long deadlineMillis) {
        add(offset, deadlineMillis, RANGE_OFFSETS);
    }

    /** Adds a message of a due range that has not expired yet. */
    public void addAgain(Range due, long offset, long deadlineMillis) {
        long span = due.to() - due.from();
        boolean splits = !due.isUnread() && ranges.size() < MAX_SPLIT_RANGES;
        add(offset, deadlineMillis, splits ? span / SPLIT_FACTOR : span);
    }

    private void add(long offset, long deadlineMillis, long maxSpan) {
        Range last = growing;
        if (last != null && offset >= last.to() && offset < last.from() + maxSpan) {
            growing = new Range(last.from(), offset + 1, Math.min(deadlineMillis, last.deadlineMillis()));
        } else {
            endRange();
            growing = new Range(offset, offset + 1, deadlineMillis);
        }
    }

    /**
     * Makes the next message start a new range. Call it after adding the remaining messages of a due range, so that
     * ranges do not overlap.
     */
    public void endRange() {
        if (growing != null) {
            ranges.add(growing);
            growing = null;
        }
        if (ranges.size() > 2 * sizeAfterCleanup + SPLIT_FACTOR) {
            ranges.removeIf(range -> settled.next(range.from()) >= range.to());
            sizeAfterCleanup = ranges.size();
        }
    }

    /** The earliest deadline; {@link Long#MAX_VALUE} if no message expires. */
    public long nextDeadlineMillis() {
        long next = ranges.isEmpty() ? Long.MAX_VALUE : ranges.element().deadlineMillis();
        return growing == null ? next : Math.min(next, growing.deadlineMillis());
    }

    /** Removes a range that is due; null if there is none. */
    public @Nullable Range takeDue(long nowMillis) {
        if (growing != null && nextDeadlineMillis() <= nowMillis) {
            endRange();
        }
        if (nextDeadlineMillis() > nowMillis) {
            return null;
        }
        Range due = ranges.remove();
        long to = Math.min(due.to(), due.from() + RANGE_OFFSETS);
        addUnread(to, due.to());
        return new Range(due.from(), to, due.deadlineMillis());
    }
}
