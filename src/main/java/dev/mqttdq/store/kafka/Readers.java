package dev.mqttdq.store.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** The few Kafka consumers through which all logs are read, which bounds connections and fetch buffers. Thread-safe. */
final class Readers implements AutoCloseable {
    private static final int SIZE = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final KafkaClients clients;
    private final Semaphore permits = new Semaphore(SIZE, true);
    private final List<Idle> idle = new ArrayList<>();
    private boolean closed;

    private record Idle(KafkaConsumer<byte[], byte[]> consumer, String topic) {}

    Readers(KafkaClients clients) {
        this.clients = clients;
    }

    void read(TopicPartition partition, long from, long to, Consumer<Entry> reader) {
        if (from >= to) {
            return;
        }
        permits.acquireUninterruptibly();
        try {
            KafkaConsumer<byte[], byte[]> consumer = borrow(partition.topic());
            try {
                consumer.assign(List.of(partition));
                consumer.seek(partition, from);
                Entry.Assembler assembler = new Entry.Assembler();
                for (long position = from; position < to; ) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(TIMEOUT)) {
                        Entry entry = record.offset() >= from && record.offset() < to ? assembler.add(record) : null;
                        if (entry != null) {
                            reader.accept(entry);
                        }
                    }
                    long reached = consumer.position(partition, TIMEOUT);
                    if (reached == position) {
                        throw new TimeoutException();
                    }
                    position = reached;
                }
            } finally {
                release(new Idle(consumer, partition.topic()));
            }
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot read " + partition, e);
        } finally {
            permits.release();
        }
    }

    /** Prefers a consumer that has the topic's metadata. */
    private synchronized KafkaConsumer<byte[], byte[]> borrow(String topic) {
        if (idle.isEmpty()) {
            return clients.reader(Duration.ofMillis(5));
        }
        Idle chosen = idle.stream()
                .filter(one -> one.topic().equals(topic))
                .findFirst()
                .orElse(idle.get(0));
        idle.remove(chosen);
        return chosen.consumer();
    }

    private synchronized void release(Idle reader) {
        idle.add(reader);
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
