package dev.mqttdq.store.kafka.catalog;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.log.LogEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * The catalog topic in memory. A record's value is the format version (1 byte), whether it is durable (1), and the
 * deflated document. Thread-safe; updated by the one thread that follows the topic.
 */
public final class CatalogView {
    private static final int HEADER_BYTES = 2;
    private static final long NONE = -1;
    private static final int MAX_VALUE_BYTES = 1_000_000;

    private record Stored(byte[] value, long offset) {}

    private final TopicPartition partition;
    private final NavigableMap<String, Stored> documents = new ConcurrentSkipListMap<>();
    private final AtomicLong awaited = new AtomicLong(NONE);
    private long position;

    public CatalogView(TopicPartition partition) {
        this.partition = partition;
    }

    /**
     * Builds the Kafka record that writes a document.
     *
     * @param document null to delete the document
     */
    public ProducerRecord<byte[], byte[]> record(String key, byte @Nullable [] document, boolean durable) {
        return new ProducerRecord<>(
                partition.topic(),
                partition.partition(),
                key.getBytes(StandardCharsets.UTF_8),
                document == null ? null : encode(key, document, durable));
    }

    private static byte[] encode(String key, byte[] document, boolean durable) {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(LogEntry.FORMAT);
        value.write(durable ? 1 : 0);
        try (OutputStream deflating = new DeflaterOutputStream(value)) {
            deflating.write(document);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (value.size() > MAX_VALUE_BYTES) {
            throw new StorageException(
                    StorageException.Kind.TOO_LARGE,
                    "catalog document " + key + " exceeds " + MAX_VALUE_BYTES + " bytes after compression");
        }
        return value.toByteArray();
    }

    /**
     * Applies a record of the catalog topic. Returns whether it is a durable write or a deletion, of which watchers
     * must be notified.
     */
    public boolean apply(ConsumerRecord<byte[], byte[]> record) {
        awaited.compareAndSet(record.offset(), NONE);
        String key = new String(record.key(), StandardCharsets.UTF_8);
        byte[] value = record.value();
        if (value == null) {
            documents.remove(key);
            return true;
        }
        documents.put(key, new Stored(value, record.offset()));
        return value.length < HEADER_BYTES || value[1] != 0;
    }

    /**
     * Watches for the record at this offset, which belongs to an open transaction. {@link #hasExpected} then tells
     * whether it was committed, even if a later record has already replaced its document.
     */
    void expect(long offset) {
        awaited.set(offset);
    }

    boolean hasExpected() {
        return awaited.get() == NONE;
    }

    Optional<byte[]> read(String key) {
        Stored stored = documents.get(key);
        if (stored == null) {
            return Optional.empty();
        }
        byte[] value = stored.value();
        if (value.length > 0 && value[0] > LogEntry.FORMAT) {
            throw StorageException.newer(locate(key) + " (format " + value[0] + ")", LogEntry.FORMAT);
        }
        try (InputStream inflating =
                new InflaterInputStream(new ByteArrayInputStream(value, HEADER_BYTES, value.length))) {
            return Optional.of(inflating.readAllBytes());
        } catch (IOException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, locate(key) + " is corrupt", e);
        }
    }

    String locate(String key) {
        return "key " + key + " in Kafka topic " + partition.topic();
    }

    long revision(String key) {
        Stored stored = documents.get(key);
        return stored == null ? -1 : stored.offset();
    }

    /** The keys with this prefix, sorted. */
    List<String> keys(String prefix) {
        return List.copyOf(
                documents.subMap(prefix, prefix + Character.MAX_VALUE).keySet());
    }

    public synchronized void reached(long offset) {
        position = offset;
        notifyAll();
    }

    /** Waits until all records before the offset are applied; false on timeout. */
    synchronized boolean awaitOffset(long offset, Duration timeout, LongSupplier nanoTime) {
        long deadline = nanoTime.getAsLong() + timeout.toNanos();
        try {
            while (position < offset && deadline - nanoTime.getAsLong() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - nanoTime.getAsLong());
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        return position >= offset;
    }
}
