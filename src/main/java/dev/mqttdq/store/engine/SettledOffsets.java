package dev.mqttdq.store.engine;

import dev.mqttdq.store.StorageException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Which offsets of a partition are settled: all below a low-water mark, and ranges above it. The mark never passes an
 * unsettled offset. A range of any length takes at most about 4 bytes, and dense ones 2 bits per offset. Not
 * thread-safe.
 *
 * <pre>
 *  1  layout version, 1 or 2
 *  8  low-water mark
 *  n  version 1: number of ranges (4), each: first offset (8), offset after the last (8)
 *     version 2: the first offsets, and then the offsets after the last, each as an {@link OffsetBitmap}
 * </pre>
 */
public final class SettledOffsets {

    private static final byte LIST_VERSION = 1;
    private static final byte BITMAP_VERSION = 2;

    /** Up to this many ranges are written as a list, which is then smaller than the bitmaps with their headers. */
    private static final int MAX_LISTED = 4;

    private static final int HEADER_BYTES = 9;
    private static final int RANGE_BYTES = 16;

    private long low;
    /** The first offset of each range. The ranges are not adjacent, and above {@link #low}. */
    private final OffsetBitmap starts = new OffsetBitmap();
    /** The offset after the last one of each range. */
    private final OffsetBitmap ends = new OffsetBitmap();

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
        long end = ends.higher(offset);
        return end < starts.higher(offset) ? end : offset;
    }

    /** The lowest settled offset above this one; {@link Long#MAX_VALUE} if there is none. */
    public long nextSettled(long offset) {
        return starts.higher(offset);
    }

    /** How many offsets in {@code [from, to)} are settled. */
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
        for (long start = other.nextSettled(0); start != OffsetBitmap.NONE; start = other.nextSettled(start)) {
            add(start, other.ends.higher(start));
        }
    }

    private void merge(long from, long to) {
        boolean extendsRange = contains(from - 1);
        long end = next(to);
        starts.remove(from, end);
        ends.remove(from, end);
        if (from == low) {
            ends.remove(end, end + 1);
            low = end;
            return;
        }
        if (!extendsRange) {
            starts.add(from);
        }
        ends.add(end);
    }

    /** The number of runs of unsettled offsets that are followed by settled ones. */
    public int gaps() {
        return starts.size();
    }

    /** The length of the result of {@link #encode}. */
    public int encodedBytes() {
        if (gaps() > MAX_LISTED) {
            return HEADER_BYTES + starts.encodedBytes() + ends.encodedBytes();
        }
        return HEADER_BYTES + Integer.BYTES + gaps() * RANGE_BYTES;
    }

    public byte[] encode() {
        ByteBuffer target = ByteBuffer.allocate(encodedBytes());
        encode(target);
        return target.array();
    }

    /** Writes {@link #encodedBytes} bytes. */
    public void encode(ByteBuffer target) {
        if (gaps() > MAX_LISTED) {
            target.put(BITMAP_VERSION).putLong(low);
            starts.encode(target);
            ends.encode(target);
            return;
        }
        target.put(LIST_VERSION).putLong(low).putInt(gaps());
        for (long start = nextSettled(low); start != OffsetBitmap.NONE; start = nextSettled(start)) {
            target.putLong(start).putLong(ends.higher(start));
        }
    }

    /**
     * @throws StorageException of kind CORRUPT if the bytes are truncated, of kind NEWER if a newer version wrote them
     */
    public static SettledOffsets decode(byte[] encoded) {
        ByteBuffer source = ByteBuffer.wrap(encoded);
        try {
            byte version = source.get();
            if (version != LIST_VERSION && version != BITMAP_VERSION) {
                throw StorageException.newer("a checkpoint of format " + version, BITMAP_VERSION);
            }
            SettledOffsets settled = new SettledOffsets(source.getLong());
            if (version == BITMAP_VERSION) {
                settled.starts.decode(source);
                settled.ends.decode(source);
                return settled;
            }
            for (int left = source.getInt(); left > 0; left--) {
                settled.add(source.getLong(), source.getLong());
            }
            return settled;
        } catch (BufferUnderflowException | IOException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "the checkpoint is truncated at " + encoded.length + " bytes", e);
        }
    }
}
