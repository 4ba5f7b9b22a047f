package dev.mqttdq.store.catalog;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The corrections that a {@link MessageClock} applies to the <i>stamps</i>, the message arrival times, of earlier runs
 * of the service. They never reverse the order of two stamps.
 */
record StampCorrections(List<Shift> shifts) {

    static final StampCorrections NONE = new StampCorrections(List.of());

    /** Beyond this number, the earliest shifts are forgotten. Each start with a wrong system clock adds one or two. */
    private static final int MAX_SHIFTS = 200;

    /**
     * Adds {@code millis} to each stamp that is lower than {@code before}, but never moves a stamp beyond
     * {@code before}.
     */
    record Shift(long before, long millis) {}

    long apply(long stamp) {
        long corrected = stamp;
        for (int i = 0; i < shifts.size(); i++) {
            Shift shift = shifts.get(i);
            if (stamp < shift.before) {
                corrected = Math.min(corrected + shift.millis, shift.before);
            }
        }
        return corrected;
    }

    /** An upper bound for how far the corrections move any stamp. */
    long reach() {
        return shifts.stream().mapToLong(shift -> Math.abs(shift.millis)).sum();
    }

    /** The same corrections, for stamps that have all been raised by this amount. */
    StampCorrections renumbered(long skipMillis) {
        return new StampCorrections(shifts.stream()
                .map(shift -> new Shift(shift.before + skipMillis, shift.millis))
                .toList());
    }

    StampCorrections plus(long before, long millis) {
        Map<Long, Long> sums = new TreeMap<>(Map.of(before, millis));
        shifts.forEach(shift -> sums.merge(shift.before, shift.millis, Long::sum));
        sums.values().removeIf(sum -> sum == 0);
        return new StampCorrections(sums.entrySet().stream()
                .skip(Math.max(0, sums.size() - MAX_SHIFTS))
                .map(entry -> new Shift(entry.getKey(), entry.getValue()))
                .toList());
    }

    /** Only the shifts that move stamps forward, and so reduce ages. */
    StampCorrections onlyForward() {
        return new StampCorrections(
                shifts.stream().filter(shift -> shift.millis > 0).toList());
    }

    /**
     * Removes the time from {@code stopped} to {@code started} from the age of the stamps since {@code firstStamp}. A
     * shift has no lower bound, so a second, opposite one cancels it for the earlier stamps. With a downtime from 100
     * to 130 and a first stamp of 50, the stamp 90 becomes 120, and 40 stays 40.
     */
    StampCorrections withoutDowntime(long firstStamp, long stopped, long started) {
        return plus(started, started - stopped).plus(firstStamp, stopped - started);
    }

    String format() {
        return shifts.stream().map(shift -> shift.before + "/" + shift.millis).collect(Collectors.joining(","));
    }

    /** @throws NumberFormatException if the text is not from {@link #format} */
    static StampCorrections parse(String text) {
        return new StampCorrections(parsePairs(text, Shift::new));
    }

    /** Parses comma-separated pairs of the form {@code <number>/<number>}. */
    static <T> List<T> parsePairs(String text, BiFunction<Long, Long, T> factory) {
        return Arrays.stream(text.split(","))
                .filter(pair -> !pair.isEmpty())
                .map(pair -> factory.apply(
                        Long.parseLong(pair.substring(0, Math.max(0, pair.indexOf('/')))),
                        Long.parseLong(pair.substring(pair.indexOf('/') + 1))))
                .toList();
    }
}
