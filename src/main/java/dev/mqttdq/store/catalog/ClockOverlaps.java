package dev.mqttdq.store.catalog;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The ranges of <i>stamps</i>, which are message arrival times, that the {@link MessageClock} has skipped. The clock is
 * saved only hourly. After a power failure, a run that starts with its system clock behind would therefore repeat the
 * last stamps of the previous run. A later correction for a step of the system clock could not tell the two runs apart,
 * and would move the times of both. So the new run skips the overlapping range.
 *
 * <p>A skip only renumbers stamps: the clock's state moves forward by it, and so does each earlier stamp before it is
 * used. No age changes, so a wrong file time, from which the skip is computed, cannot make a message expire. If a skip
 * was too short, the earlier run's stamps beyond it count as stamps of the later run, so their messages seem younger
 * than they are.
 *
 * @param all the skipped ranges, oldest first
 */
record ClockOverlaps(List<Overlap> all) {

    static final ClockOverlaps NONE = new ClockOverlaps(List.of());

    /**
     * Beyond this number, the earliest overlaps are forgotten. That adds their length to the age of the messages that
     * were stamped before them.
     */
    private static final int MAX_OVERLAPS = 200;

    /**
     * One skipped range.
     *
     * @param from the stamp with which a run would have begun
     * @param to the stamp with which it did begin
     */
    record Overlap(long from, long to) {}

    ClockOverlaps plus(long from, long to) {
        return new ClockOverlaps(Stream.concat(all.stream(), Stream.of(new Overlap(from, to)))
                .skip(Math.max(0, all.size() + 1 - MAX_OVERLAPS))
                .toList());
    }

    /** Adds to a stamp all skips that were made after it, so that it can be compared with the clock's present state. */
    long renumbered(long stamp) {
        long skipped = 0;
        for (int i = all.size() - 1; i >= 0 && stamp < all.get(i).to; i--) {
            skipped += all.get(i).to - all.get(i).from;
        }
        return stamp + skipped;
    }

    /**
     * Returns the stamp itself or, if it lies within an overlap, the last stamp before that overlap. The result is used
     * to look up the corrections of the stamp's own run. A renumbered stamp from within an overlap would get those of
     * the later run.
     */
    long beforeOverlap(long stamp) {
        for (int i = all.size() - 1; i >= 0 && stamp < all.get(i).to; i--) {
            if (stamp >= all.get(i).from) {
                return all.get(i).from - 1;
            }
        }
        return stamp;
    }

    /** The sum of all skips. */
    long length() {
        return all.stream().mapToLong(overlap -> overlap.to - overlap.from).sum();
    }

    String format() {
        return all.stream().map(overlap -> overlap.from + "/" + overlap.to).collect(Collectors.joining(","));
    }

    /** @throws NumberFormatException if the text is not from {@link #format} */
    static ClockOverlaps parse(String text) {
        return new ClockOverlaps(StampCorrections.parsePairs(text, Overlap::new));
    }
}
