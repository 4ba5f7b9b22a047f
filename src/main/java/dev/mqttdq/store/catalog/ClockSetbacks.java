package dev.mqttdq.store.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The <i>setbacks</i> of the system clock: the occasions on which it fell behind the last known time, and has not
 * caught up since. The clock was wrong either before or after each of them. A later forward jump that makes up for a
 * setback may therefore be a mere correction, and does not prove that the service was down for that long. <i>Message
 * time</i> is the clock that stamps arriving messages; unlike the system clock, it never runs backwards. Not
 * thread-safe.
 */
final class ClockSetbacks {

    private static final int MAX_SETBACKS = 16;

    /**
     * One setback.
     *
     * @param firstStamp the first message time that was stamped after the setback
     * @param offset message time minus system time, before the setback
     */
    record Setback(long firstStamp, long offset) {}

    /** The setbacks that have not been made up for, oldest first. */
    private final List<Setback> open = new ArrayList<>();

    void add(long firstStamp, long offset) {
        if (open.size() == MAX_SETBACKS) {
            // Merge the two oldest by keeping the first, which then covers both.
            open.remove(1);
        }
        open.add(new Setback(firstStamp, offset));
    }

    /**
     * Removes the setbacks that the system clock has made up for, given the present offset of message time from system
     * time. Returns the oldest of them; null if there is none.
     */
    @Nullable
    Setback recover(long offset) {
        Setback oldest = null;
        while (!open.isEmpty() && latest().offset >= offset) {
            oldest = open.remove(open.size() - 1);
        }
        return oldest;
    }

    /**
     * Shifts all setbacks when the message clock jumps over times that an earlier run may have used; see {@link
     * ClockOverlaps}.
     */
    void renumber(long skipMillis) {
        open.replaceAll(each -> new Setback(each.firstStamp + skipMillis, each.offset + skipMillis));
    }

    /** A copy, oldest first. */
    List<Setback> all() {
        return List.copyOf(open);
    }

    Setback latest() {
        return open.get(open.size() - 1);
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    void clear() {
        open.clear();
    }

    String format() {
        return open.stream().map(each -> each.firstStamp + "/" + each.offset).collect(Collectors.joining(","));
    }

    /** @throws NumberFormatException if the text is not from {@link #format} */
    static ClockSetbacks parse(String text) {
        ClockSetbacks setbacks = new ClockSetbacks();
        StampCorrections.parsePairs(text, Setback::new).forEach(each -> setbacks.add(each.firstStamp, each.offset));
        return setbacks;
    }
}
