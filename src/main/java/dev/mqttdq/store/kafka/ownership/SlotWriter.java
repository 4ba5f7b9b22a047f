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
 * One <i>claim</i> of a slot, which is an attempt of this instance to own that set of bridges and queues and to write
 * their logs. It fences the former owner, then commits all waiting writes of the slot's logs in one transaction at a
 * time. Any failure ends the claim, because only reopening the logs can tell what was stored. Thread-safe; the producer
 * belongs to its thread.
 */
public final class SlotWriter implements Lease {
    private static final Logger log = LoggerFactory.getLogger(SlotWriter.class);
    private static final int HEARTBEATS_PER_LEASE = 4;
    private static final int COMMIT_ATTEMPTS = 2;

    /**
     * A commit that takes longer than this, which is two request timeouts, counts as a stall. That is well before the
     * commit fails, so that the Kafka nodes can be probed meanwhile.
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
    /**
     * The writes for the next transaction. The callers bound their number: three for each log, and one for each MQTT
     * connection.
     */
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

    /**
     * The end offset of this slot's partition in the slots topic, to which {@link #confirm} writes; 0 until the claim
     * has succeeded.
     */
    long heartbeatsEnd() {
        return heartbeatsEnd;
    }

    /**
     * Renews the lease after the consumer group has confirmed the assignment. That is safe, because Kafka reassigns a
     * member's slots no sooner than the lease time after it last heard from that member.
     */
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

    /**
     * Proves that this instance still owns the slot, by committing a record to the slots topic. An empty transaction
     * would not prove it, because that succeeds even on a fenced producer.
     */
    @Override
    public CompletableFuture<Range> confirm() {
        return write(List.of(new ProducerRecord<>(context.slotsTopic(), slot, null, new byte[] {LogEntry.FORMAT})))
                .thenApply(range -> {
                    // Add one for the transaction marker that follows the record.
                    heartbeatsEnd = range.to() + 1;
                    return range;
                });
    }

    /**
     * Adds records to the next transaction. The result is their offsets, once it is committed.
     *
     * @param records records that all go to one partition
     */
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

    /**
     * Withdraws the lease. The claim ends, and the result completes, once the slot's bridges and queues have recorded
     * their settlements and closed their logs.
     */
    synchronized CompletableFuture<Void> release() {
        if (openLogs.isEmpty() || problem() != null) {
            abandon("slot " + slot + " was handed over");
        } else {
            state = State.RELEASING;
        }
        return ended;
    }

    /** Ends the claim at once, and fails the writes in flight. */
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
                // Skip the confirming commit for an unused slot. That is safe, because a bridge or queue that is placed
                // here later commits before it reads or connects.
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
     * Waits until all records of the transaction are sent.
     *
     * <p>A commit flushes too, but it checks for unsent records without a lock. With Kafka 4 it can overtake them,
     * which fences the producer or commits only a part.
     *
     * <p>The producer's flush has no timeout, and with Kafka 3 it would last as long as an outage, so a timer
     * interrupts it. Waiting for the records' futures instead of flushing would add {@code linger.ms} to each commit.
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

    /**
     * Commits, and retries after a timeout. Only the commit is repeated, never the records, because a commit that timed
     * out may have succeeded.
     */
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
