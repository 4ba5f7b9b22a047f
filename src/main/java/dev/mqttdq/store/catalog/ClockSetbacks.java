package dev.mqttdq.store.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The occasions on which the wall clock fell behind the last known time, and has not caught up since. It was wrong
 * either before or after each. A jump that makes up for one is therefore no proof of downtime. Not thread-safe.
 */
final class ClockSetbacks {

    private static final int MAX_SETBACKS = 16;

    /**
     * @param firstStamp the first stamp after it
     * @param offset message time minus wall clock before it
     */
    record Setback(long firstStamp, long offset) {}

    /** Oldest first. */
    private final List<Setback> open = new ArrayList<>();

    void add(long firstStamp, long offset) {
        if (open.size() == MAX_SETBACKS) {
            // This merges the two oldest.
            open.remove(1);
        }
        open.add(new Setback(firstStamp, offset));
    }

    /** Removes those that a wall clock with this offset has made up for, and returns the oldest of them. */
    @Nullable
    Setback recover(long offset) {
        Setback oldest = null;
        while (!open.isEmpty() && latest().offset >= offset) {
            oldest = open.remove(open.size() - 1);
        }
        return oldest;
    }

    /** Follows the clock when it skips an {@linkplain ClockOverlaps overlap}. */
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
