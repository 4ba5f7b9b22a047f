package dev.mqttdq.store.catalog;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The ranges of stamps that the {@link MessageClock} has skipped. It is saved only hourly, so a run that starts with a
 * late system clock after a power failure would repeat the last stamps of the previous run. A step of the system clock
 * would then move the times of both runs.
 *
 * <p>A skip only renumbers: the clock's state moves by it, and so does each earlier stamp before it is used. No age
 * changes, so a wrong file time cannot drop a message. A stamp beyond a skip that was too short counts as made in the
 * later run, so it is younger than it really is.
 *
 * @param all oldest first
 */
record ClockOverlaps(List<Overlap> all) {

    static final ClockOverlaps NONE = new ClockOverlaps(List.of());

    /** The earliest are forgotten, which adds their length to the age of the messages before them. */
    private static final int MAX_OVERLAPS = 200;

    /**
     * @param from the stamp with which a run would have begun
     * @param to its first stamp
     */
    record Overlap(long from, long to) {}

    ClockOverlaps plus(long from, long to) {
        return new ClockOverlaps(Stream.concat(all.stream(), Stream.of(new Overlap(from, to)))
                .skip(Math.max(0, all.size() + 1 - MAX_OVERLAPS))
                .toList());
    }

    /** Adds the skips since a stamp to it, so that it compares with the clock's present state. */
    long renumbered(long stamp) {
        long skipped = 0;
        for (int i = all.size() - 1; i >= 0 && stamp < all.get(i).to; i--) {
            skipped += all.get(i).to - all.get(i).from;
        }
        return stamp + skipped;
    }

    /**
     * A stamp of the same run that no later run overlaps. Renumbered, a stamp within an overlap would get the
     * corrections of the later run.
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
