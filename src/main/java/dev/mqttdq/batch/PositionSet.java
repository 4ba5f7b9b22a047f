package dev.mqttdq.batch;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A set of stream positions, kept as disjoint ranges. Not thread-safe. */
public final class PositionSet {

    private final NavigableMap<Long, PositionRange> byFirst = new TreeMap<>();

    public static PositionSet of(List<PositionRange> ranges) {
        PositionSet set = new PositionSet();
        ranges.forEach(set::add);
        return set;
    }

    public void add(long position) {
        add(new PositionRange(position, position));
    }

    public void add(PositionRange range) {
        long first = range.first();
        long last = range.last();
        Map.Entry<Long, PositionRange> touching;
        while ((touching = byFirst.floorEntry(last + 1)) != null
                && touching.getValue().last() + 1 >= first) {
            first = Math.min(first, touching.getValue().first());
            last = Math.max(last, touching.getValue().last());
            byFirst.remove(touching.getKey());
        }
        byFirst.put(first, new PositionRange(first, last));
    }

    public boolean contains(long position) {
        return rangeOf(position) != null;
    }

    /** The longest gapless range around a position; null if the set lacks it. */
    public @Nullable PositionRange rangeOf(long position) {
        Map.Entry<Long, PositionRange> below = byFirst.floorEntry(position);
        return below != null && below.getValue().contains(position) ? below.getValue() : null;
    }

    /** Removes the ranges that lie wholly within this one. */
    public void removeWithin(PositionRange range) {
        byFirst.subMap(range.first(), true, range.last(), true).values().removeIf(range::contains);
    }

    /** Removes the lowest ranges until at most this many are left. */
    public void keepHighest(int ranges) {
        while (byFirst.size() > ranges) {
            byFirst.pollFirstEntry();
        }
    }

    /** Returns the ranges in ascending order. */
    public List<PositionRange> ranges() {
        return List.copyOf(byFirst.values());
    }
}
