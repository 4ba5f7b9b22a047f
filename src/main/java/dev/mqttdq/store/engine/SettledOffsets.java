package dev.mqttdq.store.engine;

import dev.mqttdq.store.StorageException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * Which offsets of a partition are settled: all below a low-water mark, and ranges above it. The mark never passes an
 * unsettled offset. Not thread-safe.
 *
 * <pre>
 *  1  layout version, 1
 *  8  low-water mark
 *  4  number of ranges, each: first offset (8), offset after the last (8)
 * </pre>
 */
public final class SettledOffsets {

    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 13;
    private static final int RANGE_BYTES = 16;

    private long low;
    /** First offset to the offset after the last; not adjacent, and above {@link #low}. */
    private final TreeMap<Long, Long> ranges = new TreeMap<>();

    public SettledOffsets(long low) {
        this.low = low;
    }

    /** The lowest unsettled offset. */
    public long low() {
        return low;
    }

    public boolean contains(long offset) {
        return offset < low || next(offset) != offset;
    }

    /** The lowest unsettled offset, from this one on. */
    public long next(long offset) {
        if (offset < low) {
            return low;
        }
        Map.Entry<Long, Long> range = ranges.floorEntry(offset);
        return range == null || range.getValue() <= offset ? offset : range.getValue();
    }

    /** The lowest settled offset above this one; {@link Long#MAX_VALUE} if there is none. */
    public long nextSettled(long offset) {
        Long range = ranges.higherKey(offset);
        return range == null ? Long.MAX_VALUE : range;
    }

    /** How many of {@code [from, to)} are settled. */
    public long count(long from, long to) {
        long count = 0;
        for (long offset = from; offset < to; ) {
            long open = next(offset);
            count += Math.min(open, to) - offset;
            offset = nextSettled(open);
        }
        return count;
    }

    /** Adds {@code [from, to)} and returns how many of them were unsettled. */
    public long add(long from, long to) {
        long first = Math.max(from, low);
        if (first >= to) {
            return 0;
        }
        long added = to - first - count(first, to);
        merge(first, to);
        return added;
    }

    public void addAll(SettledOffsets other) {
        add(0, other.low);
        other.ranges.forEach(this::add);
    }

    private void merge(long from, long to) {
        long start = from;
        long end = to;
        Map.Entry<Long, Long> before = ranges.floorEntry(from);
        if (before != null && before.getValue() >= from) {
            start = before.getKey();
            end = Math.max(end, before.getValue());
        }
        for (Map.Entry<Long, Long> next = ranges.ceilingEntry(start);
                next != null && next.getKey() <= end;
                next = ranges.ceilingEntry(start)) {
            end = Math.max(end, next.getValue());
            ranges.remove(next.getKey());
        }
        if (start <= low) {
            low = end;
        } else {
            ranges.put(start, end);
        }
    }

    /** The number of runs of unsettled offsets that are followed by settled ones. */
    public int gaps() {
        return ranges.size();
    }

    /** The length of the result of {@link #encode}. */
    public int encodedBytes() {
        return HEADER_BYTES + ranges.size() * RANGE_BYTES;
    }

    public byte[] encode() {
        ByteBuffer target = ByteBuffer.allocate(encodedBytes());
        target.put(VERSION).putLong(low).putInt(ranges.size());
        ranges.forEach((start, end) -> target.putLong(start).putLong(end));
        return target.array();
    }

    /**
     * @throws StorageException of kind CORRUPT if the bytes are truncated, of kind NEWER if a newer version wrote them
     */
    public static SettledOffsets decode(byte[] encoded) {
        ByteBuffer source = ByteBuffer.wrap(encoded);
        try {
            byte version = source.get();
            if (version != VERSION) {
                throw StorageException.newer("a checkpoint of format " + version, VERSION);
            }
            SettledOffsets settled = new SettledOffsets(source.getLong());
            for (int left = source.getInt(); left > 0; left--) {
                settled.add(source.getLong(), source.getLong());
            }
            return settled;
        } catch (BufferUnderflowException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "the checkpoint is truncated at " + encoded.length + " bytes", e);
        }
    }
}
