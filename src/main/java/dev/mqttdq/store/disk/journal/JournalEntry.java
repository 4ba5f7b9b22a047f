package dev.mqttdq.store.disk.journal;

import dev.mqttdq.store.engine.SettledOffsets;
import dev.mqttdq.store.record.Block;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * One entry of a journal: a batch of records, or a checkpoint of the messages that one partition has delivered or
 * dropped. A later entry never invalidates an earlier one, so recovery needs neither their order nor their age.
 *
 * <pre>
 * batch       partition (4) │ 1 │ the records as a {@link Block}
 * checkpoint  partition (4) │ 2 │ an offset that the partition had reached (8) │ some of its {@link SettledOffsets}
 * </pre>
 */
public record JournalEntry(byte[] bytes) {

    private static final byte BATCH = 1;
    private static final byte CHECKPOINT = 2;
    private static final int HEADER_BYTES = Integer.BYTES + 1;

    static JournalEntry ofBatch(int partition, Block batch) {
        return new JournalEntry(ByteBuffer.allocate(HEADER_BYTES + batch.encodedBytes())
                .putInt(partition)
                .put(BATCH)
                .put(batch.header())
                .put(batch.records(), 0, batch.length())
                .array());
    }

    static JournalEntry ofCheckpoint(int partition, SettledOffsets settled, long endOffset) {
        return new JournalEntry(ByteBuffer.allocate(HEADER_BYTES + Long.BYTES + settled.encodedBytes())
                .putInt(partition)
                .put(CHECKPOINT)
                .putLong(endOffset)
                .put(settled.encode())
                .array());
    }

    /** The index of the partition in a shared journal; otherwise 0. */
    int partition() {
        return ByteBuffer.wrap(bytes).getInt();
    }

    boolean isBatch() {
        return bytes[Integer.BYTES] == BATCH;
    }

    Block batch() {
        return Block.read(ByteBuffer.wrap(bytes).position(HEADER_BYTES));
    }

    long endOffset() {
        return ByteBuffer.wrap(bytes).getLong(HEADER_BYTES);
    }

    SettledOffsets settled() {
        return SettledOffsets.decode(Arrays.copyOfRange(bytes, HEADER_BYTES + Long.BYTES, bytes.length));
    }
}
