package dev.mqttdq.store.kafka.log;

import java.nio.ByteBuffer;

/** A range of a log that is read and cached as a whole. Owned by the partition's thread. */
final class Extent {
    static final int TARGET_BYTES = 256 << 10;
    static final int ENCODED_BYTES = 9 * Long.BYTES + 1;

    /** The extent's messages have the offsets {@code [first, end)}. */
    final long first;

    long end;

    /** The extent's entries have the Kafka offsets {@code [from, to)}. */
    final long from;

    long to;

    /** The number of bytes that were written to the log before this extent. */
    final long position;

    final boolean moved;

    /** The count and size of its unsettled records. */
    long messages;

    long bytes;

    /**
     * The Kafka offsets of the entry that holds the {@link StoredTags} of this extent's messages; both 0 if there is
     * none.
     */
    long tagsFrom;

    long tagsTo;

    Extent(long first, long from, long position, boolean moved) {
        this.first = first;
        this.from = from;
        this.position = position;
        this.moved = moved;
    }

    void encode(ByteBuffer target) {
        target.putLong(first).putLong(from).putLong(position).put((byte) (moved ? 1 : 0));
        target.putLong(end)
                .putLong(to)
                .putLong(messages)
                .putLong(bytes)
                .putLong(tagsFrom)
                .putLong(tagsTo);
    }

    static Extent decode(ByteBuffer source) {
        Extent extent = new Extent(source.getLong(), source.getLong(), source.getLong(), source.get() != 0);
        extent.end = source.getLong();
        extent.to = source.getLong();
        extent.messages = source.getLong();
        extent.bytes = source.getLong();
        extent.tagsFrom = source.getLong();
        extent.tagsTo = source.getLong();
        return extent;
    }
}
