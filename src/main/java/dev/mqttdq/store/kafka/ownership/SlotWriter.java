package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.client.LoopThread;
import dev.mqttdq.store.kafka.log.LogEntry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One claim of a slot. It fences the former owner, then commits all waiting writes of the slot's logs in one
 * transaction at a time. Any failure ends the claim, because only reopening the logs can tell what was stored.
 * Thread-safe; the producer belongs to its thread.
 */
public final class SlotWriter implements Lease {
    private static final Logger log = LoggerFactory.getLogger(SlotWriter.class);
    private static final int HEARTBEATS_PER_LEASE = 4;
    private static final int COMMIT_ATTEMPTS = 2;

    /**
     * Two request timeouts. Well below the time after which the commit fails, so that the nodes can be probed
     * meanwhile.
     */
    private static final Duration SLOW_COMMIT = Duration.ofSeconds(6);

    private static final int THROTTLED_COMMIT_ATTEMPTS = 6;

    /**
     * @param syncCatalog blocks until everything that former owners wrote to the catalog is visible
     * @param inUse whether anything depends on a slot's lease
     */
    public record Context(
            KafkaClients clients,
            String slotsTopic,
            Duration leaseTime,
            Runnable syncCatalog,
            IntPredicate inUse,
            Runnable changed,
            LongSupplier nanoTime,
            Timer commits) {}

    /** The Kafka offsets {@code [from, to)}. */
    public record Range(long from, long to) {}

    private record Write(List<ProducerRecord<byte[], byte[]>> records, CompletableFuture<Range> committed) {}

    private enum State {
        CLAIMING,
        ACTIVE,
        RELEASING,
        ENDED
    }

    private final int slot;
    private final Context context;
    private final Thread thread;
    /** Bounded by the callers: three writes for each log and one for each MQTT connection. */
    private final List<Write> waiting = new ArrayList<>();

    private final Set<TopicPartition> openLogs = new HashSet<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile State state = State.CLAIMING;
    private volatile @Nullable String endReason;
    /** When the last successful commit began. */
    private volatile long confirmedAt;
    /** When the group last confirmed the assignment during throttling. */
    private volatile long assignedAt;

    /** When the commit in flight began; null if there is none. */
    private volatile @Nullable Long committingSince;

    private volatile long heartbeatsEnd;
    private final long createdAt;
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    SlotWriter(int slot, Context context) {
        this.slot = slot;
        this.context = context;
        createdAt = now();
        confirmedAt = createdAt;
        assignedAt = createdAt;
        thread = new Thread(this::run, "kafka-slot-" + slot);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    int slot() {
        return slot;
    }

    boolean isActive() {
        return state == State.ACTIVE;
    }

    boolean isClaiming() {
        return state == State.CLAIMING;
    }

    public boolean isThrottled() {
        return context.clients().throttling.isActive();
    }

    /** Whether a commit takes long without a quota being the cause. */
    boolean isCommitSlow() {
        Long since = committingSince;
        return since != null && now() - since > SLOW_COMMIT.toNanos() && !isThrottled();
    }

    boolean hasEnded() {
        return state == State.ENDED;
    }

    /** How long this claim kept committing. */
    Duration lasted() {
        return Duration.ofNanos(confirmedAt - createdAt);
    }

    /** The end of its partition of the slots topic; 0 until the claim has succeeded. */
    long heartbeatsEnd() {
        return heartbeatsEnd;
    }

    /** Renews the lease: Kafka reassigns a member's slots no sooner than the lease time after it last heard from it. */
    void assignedAt(long nanoTime) {
        assignedAt = nanoTime;
    }

    @Override
    public @Nullable String problem() {
        String reason = endReason;
        return reason == null
                        && Math.min(now() - confirmedAt, now() - assignedAt)
                                > context.leaseTime().toNanos()
                ? "no commit to Kafka succeeded for " + context.leaseTime().toSeconds()
                        + " s: Kafka is unreachable or has too few in-sync replicas"
                : reason;
    }

    /** Writes a record, because an empty transaction succeeds on a fenced producer. */
    @Override
    public CompletableFuture<Range> confirm() {
        return write(List.of(new ProducerRecord<>(context.slotsTopic(), slot, null, new byte[] {LogEntry.FORMAT})))
                .thenApply(range -> {
                    // The transaction marker follows.
                    heartbeatsEnd = range.to() + 1;
                    return range;
                });
    }

    /** @param records all for one partition */
    public synchronized CompletableFuture<Range> write(List<ProducerRecord<byte[], byte[]>> records) {
        if (hasEnded()) {
            return CompletableFuture.failedFuture(lost());
        }
        Write write = new Write(records, new CompletableFuture<>());
        waiting.add(write);
        notifyAll();
        return write.committed();
    }

    public synchronized void opened(TopicPartition partition) {

        if (!openLogs.add(partition)) {
            throw new StorageException(
                    StorageException.Kind.LOCKED, "Kafka partition " + partition + " is already open");
        }
    }

    public synchronized void closed(TopicPartition partition) {
        openLogs.remove(partition);
        if (state == State.RELEASING) {
            release();
        }
    }

    /** Withdraws the lease, and ends once the units have recorded their settlements and closed their logs. */
    synchronized CompletableFuture<Void> release() {
        if (openLogs.isEmpty() || problem() != null) {
            abandon("slot " + slot + " was handed over");
        } else {
            state = State.RELEASING;
        }
        return ended;
    }

    /** Ends at once, and fails the writes in flight. */
    void abandon(String reason) {
        if (end(reason)) {
            thread.interrupt();
        }
    }

    private synchronized boolean end(String reason) {
        if (hasEnded()) {
            return false;
        }
        endReason = reason;
        state = State.ENDED;
        return ended.complete(null);
    }

    private StorageException lost() {
        return new StorageException(StorageException.Kind.IO, String.valueOf(endReason));
    }

    private void run() {
        List<Write> batch = new ArrayList<>();
        try {
            producer = context.clients().transactionalProducer("slot-" + slot);
            producer.initTransactions();
            context.syncCatalog().run();
            confirm();
            while (!hasEnded()) {
                awaitWrites();
                takeWaiting(batch);
                commit(producer, batch);
                batch.clear();
                if (activate()) {
                    log.info("Slot {}: this instance is now the owner", slot);
                    context.changed().run();
                }
            }
        } catch (InterruptedException | RuntimeException e) {
            fail(e);
        } finally {
            end("the writer of slot " + slot + " failed");
            takeWaiting(batch);
            batch.forEach(write -> write.committed().completeExceptionally(lost()));
            context.changed().run();
            if (producer != null) {
                LoopThread.closeNow(producer);
            }
        }
    }

    private void fail(Exception cause) {
        boolean wasOwner = state != State.CLAIMING;
        String reason = String.valueOf(
                KafkaErrors.of("cannot write to slot " + slot, cause).getMessage());
        if (end(reason) && wasOwner) {
            log.warn("Slot {}: stopping its bridges and queues until it is claimed again: {}", slot, reason);
        }
    }

    private synchronized boolean activate() {
        boolean claimed = state == State.CLAIMING;
        if (claimed) {
            state = State.ACTIVE;
        }
        return claimed;
    }

    private synchronized void awaitWrites() throws InterruptedException {
        while (waiting.isEmpty() && !hasEnded()) {
            long untilHeartbeat = confirmedAt + context.leaseTime().toNanos() / HEARTBEATS_PER_LEASE - now();
            if (untilHeartbeat > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, untilHeartbeat);
            } else if (openLogs.isEmpty() && !context.inUse().test(slot)) {
                // An empty slot needs no proof: a new unit commits before it reads or connects.
                confirmedAt = now();
            } else {
                confirm();
            }
        }
    }

    private synchronized void takeWaiting(List<Write> batch) {
        batch.addAll(waiting);
        waiting.clear();
    }

    private void commit(KafkaProducer<byte[], byte[]> producer, List<Write> batch) {
        long begun = now();
        committingSince = begun;
        producer.beginTransaction();
        List<List<Future<RecordMetadata>>> sent = batch.stream()
                .map(write -> write.records().stream().map(producer::send).toList())
                .toList();
        flush(producer);
        commitTransaction(producer);
        committingSince = null;
        confirmedAt = begun;
        context.commits().record(now() - begun, TimeUnit.NANOSECONDS);
        for (int i = 0; i < batch.size(); i++) {
            List<Long> offsets = sent.get(i).stream()
                    .map(record -> KafkaErrors.await(record).offset())
                    .toList();
            if (offsets.contains(-1L)) {
                throw new KafkaException("Kafka did not report the offset of a retried write");
            }
            batch.get(i).committed().complete(new Range(offsets.get(0), offsets.get(offsets.size() - 1) + 1));
        }
    }

    /**
     * A commit flushes too, but checks for unsent records without a lock. With Kafka 4 it can overtake them, which
     * fences the producer or commits only a part. A flush has no timeout, and with Kafka 3 it would last as long as an
     * outage. Waiting for the records instead would add {@code linger.ms} to each commit.
     */
    private void flush(KafkaProducer<byte[], byte[]> producer) {
        CompletableFuture<Void> flushed = new CompletableFuture<>();
        var unused = flushed.orTimeout(context.clients().deliveryTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(timeout -> {
                    fail(new TimeoutException(timeout));
                    thread.interrupt();
                    return null;
                });
        try {
            producer.flush();
        } finally {
            flushed.complete(null);
        }
    }

    /** A commit that timed out may have succeeded, so the commit is repeated and never the records. */
    private void commitTransaction(KafkaProducer<byte[], byte[]> producer) {
        for (int attempt = 1; ; attempt++) {
            try {
                producer.commitTransaction();
                return;
            } catch (TimeoutException e) {
                if (attempt >= (isThrottled() ? THROTTLED_COMMIT_ATTEMPTS : COMMIT_ATTEMPTS)) {
                    throw e;
                }
            }
        }
    }

    private long now() {
        return context.nanoTime().getAsLong();
    }
}
