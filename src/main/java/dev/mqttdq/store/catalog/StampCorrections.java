package dev.mqttdq.store.catalog;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** The corrections that a {@link MessageClock} applies to the stamps of earlier runs. They keep the stamps' order. */
record StampCorrections(List<Shift> shifts) {

    static final StampCorrections NONE = new StampCorrections(List.of());

    /** Each boot with a wrong clock adds one or two. The earliest are forgotten. */
    private static final int MAX_SHIFTS = 200;

    /** Moves the stamps that are lower than {@code before}, but not beyond it. */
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

    /** No stamp is moved further than this. */
    long reach() {
        return shifts.stream().mapToLong(shift -> Math.abs(shift.millis)).sum();
    }

    /** The same corrections for stamps that are this much higher. */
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

    /** Omits the shifts that add to an age. */
    StampCorrections onlyForward() {
        return new StampCorrections(
                shifts.stream().filter(shift -> shift.millis > 0).toList());
    }

    /** Removes the time from {@code stopped} to {@code started} from the age of the stamps since {@code firstStamp}. */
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
