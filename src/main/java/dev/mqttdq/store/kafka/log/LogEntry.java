package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.StorageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a {@link KafkaLog}. It is split into Kafka records within one transaction, so Kafka's size limits can
 * keep their defaults. A record's key has three bytes: the format version, the type, and flags for the first (1) and
 * last (2) piece.
 *
 * @param from the Kafka offset of the first piece
 * @param to the Kafka offset after the last piece
 */
public record LogEntry(Type type, byte[] body, long from, long to) {
    /** The Kafka format, for all topics. */
    public static final byte FORMAT = 1;

    private static final int PIECE_BYTES = 512 << 10;
    private static final int FIRST = 1;
    private static final int LAST = 2;
    /** The approximate size that Kafka adds to each entry: a record batch header and a transaction marker. */
    private static final int OVERHEAD_BYTES = 150;

    public enum Type {
        /** An empty entry. A new owner writes it first, and learns from its offset where the log ends. */
        CLAIM('O'),
        /** Appended messages, as blocks. */
        GROUP('G'),
        /** The offset (8 bytes) and size (4) of each message settled since the last entry of this kind. */
        SETTLED('S'),
        /** A {@link LogIndex}. */
        CHECKPOINT('C'),
        /**
         * Blocks copied from old extents, under the same offsets. Recovery ignores them until a checkpoint refers to
         * them.
         */
        MOVED('M'),
        /** The {@link StoredTags} of some extents. Recovery ignores the entry until a checkpoint refers to it. */
        TAGS('T');

        private final byte code;

        Type(char code) {
            this.code = (byte) code;
        }
    }

    long storedBytes() {
        return (long) body.length + OVERHEAD_BYTES;
    }

    public static List<ProducerRecord<byte[], byte[]>> split(TopicPartition partition, Type type, byte[] body) {
        List<ProducerRecord<byte[], byte[]>> pieces = new ArrayList<>();
        for (int at = 0; at == 0 || at < body.length; at += PIECE_BYTES) {
            int end = Math.min(body.length, at + PIECE_BYTES);
            byte[] key = {FORMAT, type.code, (byte) ((at == 0 ? FIRST : 0) | (end == body.length ? LAST : 0))};
            pieces.add(new ProducerRecord<>(
                    partition.topic(),
                    partition.partition(),
                    key,
                    body.length <= PIECE_BYTES ? body : Arrays.copyOfRange(body, at, end)));
        }
        return pieces;
    }

    /** Joins records into entries. Skips an entry whose first piece is missing, and records of other producers. */
    static final class Assembler {
        private final List<byte[]> pieces = new ArrayList<>();
        private long from;

        /** Returns the entry that this record completes, if any. */
        @Nullable
        LogEntry add(ConsumerRecord<byte[], byte[]> record) {
            byte[] key = record.key();
            if (key == null || key.length != 3 || (key[2] & ~(FIRST | LAST)) != 0 || record.value() == null) {
                return null;
            }
            Type type = Stream.of(Type.values())
                    .filter(known -> key[0] == FORMAT && known.code == key[1])
                    .findFirst()
                    .orElseThrow(() -> StorageException.newer(
                            "Kafka topic " + record.topic() + " (format " + key[0] + ")", FORMAT));
            if ((key[2] & FIRST) != 0) {
                pieces.clear();
                from = record.offset();
            } else if (pieces.isEmpty()) {
                return null;
            }
            pieces.add(record.value());
            if ((key[2] & LAST) == 0) {
                return null;
            }
            byte[] body = record.value();
            if (pieces.size() > 1) {
                body = new byte[pieces.stream().mapToInt(piece -> piece.length).sum()];
                pieces.forEach(ByteBuffer.wrap(body)::put);
            }
            pieces.clear();
            return new LogEntry(type, body, from, record.offset() + 1);
        }
    }
}
