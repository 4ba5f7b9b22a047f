package dev.mqttdq.store.record;

import dev.mqttdq.store.Append;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Collects records of consecutive offsets. Blocks built from it share its array, which only ever grows at the end, so a
 * later and longer block leaves the earlier ones intact.
 */
public final class BlockBuilder {

    /**
     * Smaller blocks waste more of the file, larger ones take more memory to read. A larger record gets its own block.
     */
    public static final int FULL_BYTES = 48 * 1024;

    private static final int SMALLEST_ARRAY = 4 * 1024;

    private final long firstOffset;
    private final long startPosition;
    private byte[] records = new byte[0];
    private int length;
    private int count;

    public BlockBuilder(long firstOffset, long startPosition) {
        this.firstOffset = firstOffset;
        this.startPosition = startPosition;
    }

    /**
     * Continues a block in the same array. If several builders do so, only the last may be used.
     */
    public BlockBuilder(Block begun) {
        this.firstOffset = begun.firstOffset();
        this.startPosition = begun.startPosition();
        this.records = begun.records();
        this.length = begun.length();
        this.count = begun.count();
    }

    public int length() {
        return length;
    }

    public long endOffset() {
        return firstOffset + count;
    }

    public long endPosition() {
        return startPosition + length;
    }

    /** Whether a record of this size fits, or else needs a new block. */
    public boolean hasRoom(long bytes) {
        return length == 0 || length + bytes <= FULL_BYTES;
    }

    /** Appends a message and returns the size of its record. */
    public int add(Append message) {
        ensureRoom(message.bound());
        ByteBuffer target = ByteBuffer.wrap(records);
        int body = length + Block.RECORD_HEADER_BYTES;
        RecordCodec.encode(message.message(), message.key(), target.position(body));
        int bodyLength = target.position() - body;
        target.putInt(length, bodyLength).putInt(length + 4, Block.crc(records, body, bodyLength));
        length = body + bodyLength;
        count++;
        return Block.RECORD_HEADER_BYTES + bodyLength;
    }

    /** Appends a record unchanged. */
    public void add(StoredRecord record) {
        ensureRoom(record.size());
        System.arraycopy(record.bytes(), record.from() - Block.RECORD_HEADER_BYTES, records, length, record.size());
        length += record.size();
        count++;
    }

    public Block build(long writtenAtMillis) {
        return new Block(firstOffset, startPosition, writtenAtMillis, count, records, length);
    }

    private void ensureRoom(long bytes) {
        if (records.length - length < bytes) {
            int needed = Math.toIntExact(length + bytes);
            long roomy = Math.max(SMALLEST_ARRAY, 2L * length);
            records = Arrays.copyOf(
                    records, (int) Math.max(needed, needed <= FULL_BYTES ? Math.min(roomy, FULL_BYTES) : roomy));
        }
    }
}
