package dev.mqttdq.store.record;

import dev.mqttdq.store.Origin;
import dev.mqttdq.store.StoredMessage;
import java.nio.ByteBuffer;

/**
 * One record as read from a block, its checksum verified; decoded on demand.
 *
 * @param bytes shared with the block: not to be written to
 * @param from where the record's body begins
 * @param length of the body
 */
public record StoredRecord(long offset, byte[] bytes, int from, int length) {

    /** The size of the record in its block. */
    public int size() {
        return Block.RECORD_HEADER_BYTES + length;
    }

    /** Arrival in milliseconds since the epoch, without decoding the rest. */
    public long arrivedAtMillis() {
        return ByteBuffer.wrap(bytes).getLong(from + RecordCodec.ARRIVAL_AT);
    }

    /** Whether it came from a bridge's source, and so was stored at its arrival time, unlike an import or a resend. */
    public boolean isReceived() {
        return Origin.of(RecordCodec.key(bytes, from, length)) instanceof Origin.Received;
    }

    public StoredMessage decode() {
        return RecordCodec.decode(offset, ByteBuffer.wrap(bytes, from, length));
    }
}
