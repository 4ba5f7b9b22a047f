package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * The few Kafka consumers through which all logs are read, which bounds connections and fetch buffers. Kafka fills
 * every fetch up to the consumer's fixed size, so each read uses a consumer whose size just covers it. Thread-safe.
 */
public final class Readers implements AutoCloseable {
    private static final int CONCURRENT_READS = 4;
    private static final int MAX_IDLE = 8;
    /**
     * The available fetch sizes, each a quarter larger than the one before. The largest covers an extent that ends with
     * a full batch.
     */
    private static final int[] FETCH_KILOBYTES = {288, 360, 450, 562, 703, 879, 1099, 1373};

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    /**
     * How many empty polls are tolerated during throttling. Over a quota, Kafka returns nothing until the client's
     * average rate has fallen.
     */
    private static final int THROTTLED_POLLS = 12;

    private final KafkaClients clients;
    private final Semaphore permits = new Semaphore(CONCURRENT_READS, true);
    /** The idle consumers, the least recently used first. */
    private final List<Reader> idle = new ArrayList<>();

    private boolean closed;

    private record Reader(KafkaConsumer<byte[], byte[]> consumer, int fetchBytes, String topic) {}

    public Readers(KafkaClients clients) {
        this.clients = clients;
    }

    /**
     * Reads the entries at the Kafka offsets {@code [from, to)}. Blocks.
     *
     * @param expectedBytes the approximate size of the range; 0 if it is unknown
     */
    public void read(TopicPartition partition, long from, long to, long expectedBytes, Consumer<LogEntry> receiver) {
        if (from >= to) {
            return;
        }
        permits.acquireUninterruptibly();
        try {
            Reader reader = borrow(partition.topic(), fetchBytes(expectedBytes));
            try {
                clients.plugins.run(() -> read(reader.consumer(), partition, from, to, receiver));
            } finally {
                release(reader);
            }
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot read " + partition, e);
        } finally {
            permits.release();
        }
    }

    /**
     * The smallest fetch size that covers a range. A range beyond the largest size gets the smallest one. Such a range
     * consists of records that exceed that size, and Kafka returns those one at a time, without fetching further ones.
     */
    private static int fetchBytes(long expectedBytes) {
        return Arrays.stream(FETCH_KILOBYTES)
                        .filter(kilobytes -> kilobytes * 1000L >= expectedBytes)
                        .findFirst()
                        .orElse(FETCH_KILOBYTES[0])
                << 10;
    }

    private void read(
            KafkaConsumer<byte[], byte[]> consumer,
            TopicPartition partition,
            long from,
            long to,
            Consumer<LogEntry> receiver) {
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        LogEntry.Assembler assembler = new LogEntry.Assembler();
        int emptyPolls = 0;
        for (long position = from; position < to; ) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(TIMEOUT)) {
                LogEntry entry = record.offset() >= from && record.offset() < to ? assembler.add(record) : null;
                if (entry != null) {
                    receiver.accept(entry);
                }
            }
            long reached = consumer.position(partition, TIMEOUT);
            emptyPolls = reached == position ? emptyPolls + 1 : 0;
            if (emptyPolls >= (clients.throttling.isActive() ? THROTTLED_POLLS : 1)) {
                throw new TimeoutException();
            }
            position = reached;
        }
    }

    /**
     * Takes an idle consumer with this fetch size, or creates one. It prefers one that last read the same topic, and so
     * has its metadata.
     */
    private synchronized Reader borrow(String topic, int fetchBytes) {
        Optional<Reader> fitting = idle.stream()
                .filter(one -> one.fetchBytes() == fetchBytes)
                .max(Comparator.comparing(one -> one.topic().equals(topic)));
        fitting.ifPresent(idle::remove);
        return new Reader(fitting.map(Reader::consumer).orElseGet(() -> clients.reader(fetchBytes)), fetchBytes, topic);
    }

    private synchronized void release(Reader reader) {
        idle.add(reader);
        if (idle.size() > MAX_IDLE) {
            idle.remove(0).consumer().close(CloseOptions.timeout(Duration.ZERO));
        }
        if (closed) {
            close();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        idle.forEach(one -> one.consumer().close(CloseOptions.timeout(Duration.ZERO)));
        idle.clear();
    }
}
