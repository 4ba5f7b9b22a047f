package dev.mqttdq.store.kafka.log;

import dev.mqttdq.store.StorageException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A Kafka partition in memory, with gaps for transaction markers. */
public final class MemoryPartition implements EntryLog {
    private static final TopicPartition PARTITION = new TopicPartition("memory", 0);

    private final TreeMap<Long, ConsumerRecord<byte[], byte[]>> records = new TreeMap<>();
    /** Decides when the writer learns of a commit. */
    private final Executor results;

    private long start;
    private long end;
    long bytesRead;
    boolean owned = true;
    Runnable afterRead = () -> {};

    public MemoryPartition(Executor results) {
        this.results = results;
    }

    /** What a new owner would find now. */
    MemoryPartition copy() {
        MemoryPartition copy = new MemoryPartition(Runnable::run);
        copy.records.putAll(records);
        copy.start = start;
        copy.end = end;
        return copy;
    }

    long bytes() {
        return records.values().stream()
                .mapToLong(record -> record.value().length)
                .sum();
    }

    @Override
    public CompletableFuture<LogEntry> write(LogEntry.Type type, byte[] body) {
        long from = end;
        for (ProducerRecord<byte[], byte[]> piece : LogEntry.split(PARTITION, type, body)) {
            add(piece.key(), piece.value());
        }
        LogEntry entry = new LogEntry(type, body, from, end++);
        return CompletableFuture.supplyAsync(() -> entry, type == LogEntry.Type.CLAIM ? Runnable::run : results);
    }

    void add(byte[] key, byte[] value) {
        records.put(end, new ConsumerRecord<>(PARTITION.topic(), 0, end, key, value));
        end++;
    }

    @Override
    public void read(long from, long to, Consumer<LogEntry> reader) {
        LogEntry.Assembler assembler = new LogEntry.Assembler();
        for (ConsumerRecord<byte[], byte[]> record : records.subMap(from, to).values()) {
            bytesRead += record.value().length;
            Optional.ofNullable(assembler.add(record)).ifPresent(reader);
        }
        afterRead.run();
    }

    @Override
    public long startOffset() {
        return start;
    }

    @Override
    public CompletionStage<Void> trim(long before) {
        start = Math.max(start, before);
        records.headMap(start).clear();
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void requireOwned() {
        if (!owned) {
            throw new StorageException(StorageException.Kind.LOCKED, "another instance owns the partition");
        }
    }

    @Override
    public void close(long storedBytes) {}
}
