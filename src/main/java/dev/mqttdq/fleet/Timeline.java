package dev.mqttdq.fleet;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of time spans, ordered by their start. Each span is packed into one {@code long}, because a large
 * fleet has millions of them.
 */
final class Timeline {

    static final Timeline EMPTY = new Timeline(new long[0]);

    /** The kind of a span that needs none. */
    static final String PLAIN = "PLAIN";

    private static final List<String> KINDS = Stream.concat(
                    Stream.of(PLAIN),
                    Stream.<Enum<?>>concat(Stream.of(Reason.values()), Stream.of(Doubt.values()))
                            .map(Enum::name))
            .toList();

    private static final int KIND_BITS = 5;

    /** Enough for 194 days. The start gets the remaining 34 bits, which last until the year 2514. */
    private static final int LENGTH_BITS = 24;

    private static final int FROM_SHIFT = KIND_BITS + LENGTH_BITS;

    /**
     * The epoch seconds at or after {@code from}, and before {@code until}.
     *
     * @param kind the name of a {@link Reason} or {@link Doubt}, or {@link #PLAIN}
     */
    record Span(long from, long until, String kind) {

        Span(long from, long until) {
            this(from, until, PLAIN);
        }

        long length() {
            return until - from;
        }

        /** The parts of this span that none of the others covers. The others must be ordered by their start. */
        List<Span> minus(List<Span> others) {
            List<Span> rest = new ArrayList<>();
            long position = from;
            for (Span other : others) {
                long end = Math.min(other.from, until);
                if (position < end) {
                    rest.add(new Span(position, end, kind));
                }
                position = Math.max(position, other.until);
            }
            if (position < until) {
                rest.add(new Span(position, until, kind));
            }
            return rest;
        }

        private Span joinedWith(Span other) {
            return new Span(Math.min(from, other.from), Math.max(until, other.until), kind);
        }
    }

    private final long[] packed;

    private Timeline(long[] packed) {
        this.packed = packed;
    }

    private static Timeline of(List<Span> spans) {
        if (spans.isEmpty()) {
            return EMPTY;
        }
        return new Timeline(spans.stream().mapToLong(Timeline::pack).sorted().toArray());
    }

    private static long pack(Span span) {
        int kind = KINDS.indexOf(span.kind());
        boolean fits = span.from() >>> (Long.SIZE - 1 - FROM_SHIFT) == 0 && span.length() >>> LENGTH_BITS == 0;
        if (kind < 0 || !fits) {
            throw new IllegalArgumentException("a time span is out of range");
        }
        return (span.from() << FROM_SHIFT) | (span.length() << KIND_BITS) | kind;
    }

    private static long from(long span) {
        return span >>> FROM_SHIFT;
    }

    private static long until(long span) {
        return from(span) + ((span >>> KIND_BITS) & ((1L << LENGTH_BITS) - 1));
    }

    private static Span unpack(long span) {
        return new Span(from(span), until(span), KINDS.get((int) (span & ((1 << KIND_BITS) - 1))));
    }

    int size() {
        return packed.length;
    }

    List<Span> spans() {
        return overlapping(0, Long.MAX_VALUE);
    }

    /** The spans that share a second with this range, uncut. */
    List<Span> overlapping(long from, long until) {
        List<Span> found = new ArrayList<>();
        for (long span : packed) {
            if (from(span) < until && until(span) > from) {
                found.add(unpack(span));
            }
        }
        return found;
    }

    /** The first span that starts at or after this time. */
    @Nullable
    Span firstFrom(long time) {
        for (long span : packed) {
            if (from(span) >= time) {
                return unpack(span);
            }
        }
        return null;
    }

    boolean startsBefore(long time) {
        return packed.length > 0 && from(packed[0]) < time;
    }

    /** The end of the latest span; 0 without one. */
    long end() {
        return Arrays.stream(packed).map(Timeline::until).max().orElse(0);
    }

    /** Adds a span, unless it is empty, and joins it with those of its kind that are at most this far away. */
    Timeline with(Span added, long maxDistance) {
        if (added.length() <= 0) {
            return this;
        }
        List<Span> next = new ArrayList<>();
        Span joined = added;
        for (Span span : spans()) {
            long distance = Math.max(span.from() - added.until(), added.from() - span.until());
            if (distance <= maxDistance && span.kind().equals(added.kind())) {
                joined = joined.joinedWith(span);
            } else {
                next.add(span);
            }
        }
        next.add(joined);
        return of(next);
    }

    /** Cuts off all that lies before this time. */
    Timeline since(long time) {
        if (!startsBefore(time)) {
            return this;
        }
        return of(overlapping(time, Long.MAX_VALUE).stream()
                .map(span -> new Span(Math.max(time, span.from()), span.until(), span.kind()))
                .toList());
    }

    /** Keeps to a size by covering less: drops the shortest spans, but never the latest, which may still grow. */
    Timeline shrunkTo(int maxSize) {
        if (size() <= maxSize) {
            return this;
        }
        List<Span> spans = spans();
        spans.remove(Collections.min(spans.subList(0, spans.size() - 1), Comparator.comparingLong(Span::length)));
        return of(spans).shrunkTo(maxSize);
    }

    /**
     * Keeps to a size by covering more: joins the closest spans of one kind.
     *
     * @param maxSize at least the number of kinds
     */
    Timeline joinedTo(int maxSize) {
        if (size() <= maxSize) {
            return this;
        }
        Map<String, Span> previous = new HashMap<>();
        List<Span> spaces = new ArrayList<>();
        for (Span span : spans()) {
            Span before = previous.put(span.kind(), span);
            if (before != null) {
                spaces.add(new Span(/* from= */ before.until(), /* until= */ span.from(), span.kind()));
            }
        }
        return with(Collections.min(spaces, Comparator.comparingLong(Span::length)), 0)
                .joinedTo(maxSize);
    }

    /** For each kind, the starts and ends of its spans in turn, each as the difference to the one before. */
    @JsonValue
    Map<String, List<Long>> differences() {
        Map<String, List<Long>> differences = new LinkedHashMap<>();
        Map<String, Long> ends = new HashMap<>();
        for (Span span : spans()) {
            List<Long> ofKind = differences.computeIfAbsent(span.kind(), kind -> new ArrayList<>());
            ofKind.add(span.from() - ends.getOrDefault(span.kind(), 0L));
            ofKind.add(span.length());
            ends.put(span.kind(), span.until());
        }
        return differences;
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Timeline ofDifferences(Map<String, long[]> differences) {
        List<Span> spans = new ArrayList<>();
        differences.forEach((kind, numbers) -> {
            long end = 0;
            for (int i = 0; i < numbers.length; i += 2) {
                long from = end + numbers[i];
                end = from + numbers[i + 1];
                spans.add(new Span(from, end, kind));
            }
        });
        return of(spans);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Timeline timeline && Arrays.equals(packed, timeline.packed);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(packed);
    }

    @Override
    public String toString() {
        return spans().toString();
    }
}
