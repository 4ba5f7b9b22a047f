package dev.mqttdq.store.kafka.catalog;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.client.LoopThread;
import dev.mqttdq.store.kafka.client.Topics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Makes atomic changes to the catalog. All instances use one transactional ID as an optimistic lock: taking it fences
 * the previous holder, so a commit succeeds only if nobody else has written since the catalog was read. Thread-safe.
 */
public final class CatalogWriter implements AutoCloseable {
    private static final int MAX_WAITING = 10_000;
    private static final int ATTEMPTS = 12;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration OPEN_TRANSACTION_TIMEOUT = Duration.ofSeconds(2);

    private record Update(
            String key, UnaryOperator<Optional<byte[]>> change, Lease guard, CompletableFuture<Void> done) {}

    private final KafkaClients clients;
    private final Topics topics;
    private final CatalogView view;
    private final LongSupplier nanoTime;
    private final LoopThread worker;
    private final BlockingQueue<Update> waiting = new LinkedBlockingQueue<>(MAX_WAITING);
    private final BackOff backOff = new BackOff(
            Duration.ofMillis(150),
            Duration.ofSeconds(2),
            () -> ThreadLocalRandom.current().nextLong());
    private @Nullable KafkaProducer<byte[], byte[]> producer;
    private boolean closed;

    public CatalogWriter(KafkaClients clients, Topics topics, CatalogView view, LongSupplier nanoTime) {
        this.clients = clients;
        this.topics = topics;
        this.view = view;
        this.nanoTime = nanoTime;
        worker = new LoopThread(
                "catalog", "cannot write the catalog", Duration.ofHours(1), this::writeWaiting, this::failWaiting);
    }

    public void start() {
        worker.start();
    }

    /**
     * Submits a change. The result completes when the change is committed and visible locally.
     *
     * @param guard a lease that must still be held. If it is lost, the change fails. Otherwise the next owner is sure
     *     to see the change after its {@link #sync}.
     */
    synchronized CompletableFuture<Void> update(String key, UnaryOperator<Optional<byte[]>> change, Lease guard) {
        Update update = new Update(key, change, guard, new CompletableFuture<>());
        if (closed || !waiting.offer(update)) {
            update.done()
                    .completeExceptionally(new StorageException(
                            StorageException.Kind.IO, "the catalog is " + (closed ? "closed" : "overloaded")));
        }
        worker.wake();
        return update.done();
    }

    /** Blocks until the view has everything that was written before the call. */
    public void sync() {
        if (!view.awaitOffset(topics.offset(topics.catalog, OffsetSpec.latest()), OPEN_TRANSACTION_TIMEOUT, nanoTime)) {
            // The view is probably held up by the open transaction of a writer that died. A dummy update takes the
            // lock, which aborts that transaction.
            KafkaErrors.await(update("lock", any -> Optional.empty(), Lease.PERMANENT));
        }
    }

    private void writeWaiting() {
        List<Update> batch = new ArrayList<>();
        for (int attempt = 1; waiting.drainTo(batch) > 0 || !batch.isEmpty(); attempt++) {
            try {
                commit(batch);
                batch.forEach(update -> update.done().complete(null));
                return;
            } catch (RuntimeException e) {
                dropProducer();
                boolean someFailed = batch.removeIf(update -> update.done().isDone());
                if (attempt == ATTEMPTS || !(someFailed || KafkaErrors.isFenced(e))) {
                    StorageException failure = KafkaErrors.of("cannot write the catalog", e);
                    batch.forEach(update -> update.done().completeExceptionally(failure));
                    throw failure;
                }
                // Retry at once after the first failure, which usually means only that another instance took the lock
                // some time ago.
                LockSupport.parkNanos(
                        attempt == 1 ? 0 : backOff.after(attempt - 1).toNanos());
            }
        }
    }

    private void commit(List<Update> batch) {
        KafkaProducer<byte[], byte[]> locked = lock();
        Map<String, Optional<byte[]>> changed = new HashMap<>();
        Map<String, ProducerRecord<byte[], byte[]>> records = new LinkedHashMap<>();
        for (Update update : batch) {
            try {
                Optional<byte[]> next = update.change().apply(changed.computeIfAbsent(update.key(), view::read));
                // Written even if it is unchanged, because only a write proves that the lock is still held.
                records.put(update.key(), view.record(update.key(), next.orElse(null), true));
                changed.put(update.key(), next);
            } catch (RuntimeException e) {
                update.done().completeExceptionally(e);
            }
        }
        batch.removeIf(update -> update.done().isDone());
        locked.beginTransaction();
        List<Future<RecordMetadata>> sent =
                records.values().stream().map(locked::send).toList();
        long end = sent.stream()
                .map(record -> KafkaErrors.await(record, clients.deliveryTimeout()))
                .mapToLong(written -> written.offset() + 1)
                .max()
                .orElse(0);
        // Confirm the leases only after sending the records. An instance that takes over later then finds the open
        // transaction, and waits for its outcome.
        for (Update update : batch) {
            try {
                KafkaErrors.await(update.guard().confirm());
            } catch (StorageException e) {
                update.done().completeExceptionally(e);
                locked.abortTransaction();
                throw e;
            }
        }
        view.expect(end - 1);
        try {
            locked.commitTransaction();
        } catch (KafkaException e) {
            if (e instanceof TimeoutException || e instanceof InterruptException || KafkaErrors.isFenced(e)) {
                throw e;
            }
            requireCommitted(e);
        }
        awaitView(end);
    }

    /**
     * Finds out whether a commit that failed with an ambiguous error has taken effect, and throws if it has not. Kafka
     * 4 reports an internal error if a producer is fenced during its commit, so only the topic can show the outcome.
     */
    private void requireCommitted(KafkaException ambiguous) {
        dropProducer();
        try {
            lock();
        } catch (KafkaException e) {
            ambiguous.addSuppressed(e);
            throw ambiguous;
        }
        if (!view.hasExpected()) {
            throw new ProducerFencedException("the transaction was aborted: " + ambiguous.getMessage());
        }
    }

    private KafkaProducer<byte[], byte[]> lock() {
        if (producer == null) {
            producer = clients.transactionalProducer("catalog");
            // Loading the metadata first shortens the time in which another writer can interfere.
            producer.partitionsFor(topics.catalog.topic());
            producer.initTransactions();
            awaitView(topics.offset(topics.catalog, OffsetSpec.latest()));
        }
        return producer;
    }

    private void awaitView(long offset) {
        if (!view.awaitOffset(offset, READ_TIMEOUT, nanoTime)) {
            throw new TimeoutException();
        }
    }

    private void dropProducer() {
        if (producer != null) {
            LoopThread.closeNow(producer);
            producer = null;
        }
    }

    private void failWaiting() {
        dropProducer();
        waiting.forEach(update -> update.done()
                .completeExceptionally(new StorageException(StorageException.Kind.IO, "the catalog is closed")));
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        worker.close();
    }
}
