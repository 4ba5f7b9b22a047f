package dev.mqttdq.store.engine;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * A compressed set of offsets. It is built from 32-bit Roaring bitmaps, because that library's 64-bit bitmaps cannot
 * find the next offset without creating an iterator. Not thread-safe. The encoded form, with sizes in bytes:
 *
 * <pre>
 *  4  number of chunks, each: offset divided by 2^31 (8), length (4), the remainders in Roaring's portable format
 * </pre>
 */
public final class OffsetBitmap {

    static final long NONE = Long.MAX_VALUE;

    private static final int CHUNK_BITS = 31;
    private static final int CHUNK_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    /** One bitmap for each chunk of 2^31 offsets. No chunk is empty. */
    private final TreeMap<Long, RoaringBitmap> chunks = new TreeMap<>();

    private int size;

    private static int remainder(long offset) {
        return (int) (offset & Integer.MAX_VALUE);
    }

    int size() {
        return size;
    }

    public void add(long offset) {
        if (chunks.computeIfAbsent(offset >> CHUNK_BITS, any -> new RoaringBitmap())
                .checkedAdd(remainder(offset))) {
            size++;
        }
    }

    public boolean contains(long offset) {
        return ceiling(offset) == offset;
    }

    /** Removes an offset, and returns whether it was present. */
    public boolean remove(long offset) {
        RoaringBitmap chunk = size == 0 ? null : chunks.get(offset >> CHUNK_BITS);
        if (chunk == null || !chunk.checkedRemove(remainder(offset))) {
            return false;
        }
        size--;
        if (chunk.isEmpty()) {
            chunks.remove(offset >> CHUNK_BITS);
        }
        return true;
    }

    /** Removes the offsets in {@code [from, to)}. */
    public void remove(long from, long to) {
        for (long offset = ceiling(from); offset < to; offset = ceiling(offset)) {
            remove(offset);
        }
    }

    /** Moves all offsets from this one on to another set, and returns how many. */
    public long moveTail(long from, OffsetBitmap target) {
        long before = size;
        for (long offset = ceiling(from); offset != NONE; offset = ceiling(offset)) {
            remove(offset);
            target.add(offset);
        }
        return before - size;
    }

    public void clear() {
        chunks.clear();
        size = 0;
    }

    /** The lowest offset; null if the set is empty. */
    public @Nullable Long first() {
        return size == 0 ? null : ceiling(Long.MIN_VALUE);
    }

    /** The highest offset; null if the set is empty. */
    public @Nullable Long last() {
        Map.Entry<Long, RoaringBitmap> chunk = chunks.lastEntry();
        return chunk == null
                ? null
                : (chunk.getKey() << CHUNK_BITS) + chunk.getValue().last();
    }

    /** The lowest offset from this one on, or {@link Long#MAX_VALUE}. */
    public long ceiling(long offset) {
        if (size == 0) {
            return NONE;
        }
        long key = offset >> CHUNK_BITS;
        RoaringBitmap chunk = chunks.get(key);
        long found = chunk == null ? -1 : chunk.nextValue(remainder(offset));
        if (found >= 0) {
            return (key << CHUNK_BITS) + found;
        }
        Map.Entry<Long, RoaringBitmap> next = chunks.higherEntry(key);
        if (next == null) {
            return NONE;
        }
        return (next.getKey() << CHUNK_BITS) + next.getValue().first();
    }

    /** The lowest offset above this one, or {@link #NONE}. */
    long higher(long offset) {
        return offset == NONE ? NONE : ceiling(offset + 1);
    }

    int encodedBytes() {
        return Integer.BYTES
                + chunks.values().stream()
                        .mapToInt(chunk -> CHUNK_HEADER_BYTES + chunk.serializedSizeInBytes())
                        .sum();
    }

    void encode(ByteBuffer target) {
        target.putInt(chunks.size());
        chunks.forEach((key, chunk) -> chunk.serialize(target.putLong(key).putInt(chunk.serializedSizeInBytes())));
    }

    /** Reads the encoded form into this set, which must be empty. */
    void decode(ByteBuffer source) throws IOException {
        for (int left = source.getInt(); left > 0; left--) {
            long key = source.getLong();
            int length = source.getInt();
            if (length < 0 || length > source.remaining()) {
                throw new IOException("a bitmap is truncated");
            }
            RoaringBitmap chunk = new RoaringBitmap();
            chunk.deserialize(source.slice(source.position(), length));
            source.position(source.position() + length);
            chunks.put(key, chunk);
            size += chunk.getCardinality();
        }
    }
}
