package dev.mqttdq.store.kafka.catalog;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.client.LoopThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Sends heartbeats and frequently rewritten documents outside transactions; only the latest value of a key is sent.
 * Thread-safe.
 */
public final class BestEffortWriter implements AutoCloseable {
    private static final int MAX_UNSENT = 20_000;
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(1);

    private final KafkaClients clients;
    private final CatalogView view;
    private final LoopThread worker;
    private final Map<String, byte[]> unsent = new ConcurrentHashMap<>();
    private final AtomicReference<ProducerRecord<byte[], byte[]>> heartbeat = new AtomicReference<>();
    private final AtomicReference<CompletableFuture<Void>> nextRound = new AtomicReference<>(new CompletableFuture<>());
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    public BestEffortWriter(KafkaClients clients, CatalogView view) {
        this.clients = clients;
        this.view = view;
        worker = new LoopThread("sender", "cannot write to Kafka", INTERVAL, this::send, this::dropProducer);
    }

    public void start() {
        worker.start();
    }

    public @Nullable String problem() {
        return worker.problem();
    }

    void write(String key, byte[] document) {
        if (unsent.size() >= MAX_UNSENT && !unsent.containsKey(key)) {
            throw new StorageException(StorageException.Kind.FULL, "too many documents are waiting for Kafka");
        }
        unsent.put(key, document);
    }

    Optional<byte[]> unsent(String key) {
        return Optional.ofNullable(unsent.get(key));
    }

    void cancel(String prefix) {
        unsent.keySet().removeIf(key -> key.startsWith(prefix));
    }

    public void heartbeat(ProducerRecord<byte[], byte[]> record) {
        heartbeat.set(record);
        worker.wake();
    }

    /** Waits briefly until everything so far is sent. */
    public void flush() {
        CompletableFuture<Void> round = Objects.requireNonNull(nextRound.get());
        worker.wake();
        Waiter.BLOCKING.awaitAll(List.of(round), FLUSH_TIMEOUT);
    }

    private void send() {
        CompletableFuture<Void> round = nextRound.getAndSet(new CompletableFuture<>());
        Map<String, byte[]> documents = new HashMap<>(unsent);
        try {
            List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
            Optional.ofNullable(heartbeat.getAndSet(null)).ifPresent(records::add);
            documents.forEach((key, document) -> records.add(view.record(key, document, false)));
            if (producer == null) {
                producer = clients.bestEffortProducer();
            }
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (ProducerRecord<byte[], byte[]> record : records) {
                Future<RecordMetadata> result = producer.send(record);
                // Stop at a send that has failed at once. That happens without topic metadata, and every further send
                // would block before failing too.
                if (result.isDone()) {
                    KafkaErrors.await(result);
                }
                sent.add(result);
            }
            sent.forEach(KafkaErrors::await);
        } catch (KafkaException e) {
            dropProducer();
            throw e;
        } finally {
            // Discard the documents even if the write failed. A retry could overwrite newer values that a new owner has
            // written by then.
            documents.forEach(unsent::remove);
            round.complete(null);
        }
    }

    private void dropProducer() {
        if (producer != null) {
            LoopThread.closeNow(producer);
            producer = null;
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
