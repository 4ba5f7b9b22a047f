package dev.mqttdq.queues;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Keeps a queue's <i>outcomes</i>, the records of how its messages were settled, on disk while they cannot go straight
 * into its {@code outcome_queue}. It forwards them in order, at least once. Its log is opened when the first outcome
 * must be buffered. Confined to the queue's loop, except where noted.
 */
final class OutcomeBuffer {

    private static final PartitionSettings SETTINGS =
            PartitionSettings.ofQueue(false, true, new QueueLimits(Long.MAX_VALUE, 64L << 20, Long.MAX_VALUE));
    private static final int BATCH_MESSAGES = 500;
    private static final long BATCH_BYTES = 512 << 10;

    /**
     * A forwarding problem is reported after this many failures in a row. With the back-off between them, they take
     * longer than the target queue usually needs to start, so a normal start raises no warning.
     */
    private static final int REPORTED_FAILURES = 7;

    private final ManagedQueue managed;
    private final QueueStores stores;
    private final TaskLoop loop;
    private final Function<List<ApplicationMessage>, CompletableFuture<Void>> target;
    private final BackOff backOff = BackOff.ofDisk();
    private volatile @Nullable CompletableFuture<PartitionQueue> log;
    private volatile @Nullable String problem;
    private int failures;

    /** Guarded by this. */
    private boolean closed;

    /** @param target stores outcomes in their queue, or fails with a readable cause */
    OutcomeBuffer(
            ManagedQueue managed,
            QueueStores stores,
            TaskLoop loop,
            Function<List<ApplicationMessage>, CompletableFuture<Void>> target) {
        this.managed = managed;
        this.stores = stores;
        this.loop = loop;
        this.target = target;
    }

    /** Opens the buffer's log, unless it is open or opening already. Thread-safe. */
    synchronized CompletableFuture<PartitionQueue> open() {
        if (closed) {
            return CompletableFuture.failedFuture(
                    new StorageException(StorageException.Kind.CLOSED, "the queue has stopped"));
        }
        CompletableFuture<PartitionQueue> opening = log;
        if (opening == null || opening.isCompletedExceptionally()) {
            QueueCounters counters = new QueueCounters(
                    (reason, group) -> managed.counters.skippedOutcomes().increment());
            opening = stores.openOutcomeBuffer(managed.definition(), SETTINGS, counters);
            log = opening;
            opening.thenAccept(this::poll);
        }
        return opening;
    }

    /**
     * The number of buffered outcomes. It is at least 1 while the log is opening or cannot be read, because the log may
     * then hold outcomes. Thread-safe.
     */
    long size() {
        CompletableFuture<PartitionQueue> opening = log;
        if (opening == null) {
            return 0;
        }
        if (!opening.isDone() || opening.isCompletedExceptionally()) {
            return 1;
        }
        PartitionSnapshot stored = opening.join().snapshot();
        return Math.max(stored.messages(), stored.broken() ? 1 : 0);
    }

    /** Why forwarding keeps failing; null if it does not. Thread-safe. */
    @Nullable
    String problem() {
        return problem;
    }

    private void poll(PartitionQueue buffered) {
        buffered.poll(BATCH_MESSAGES, BATCH_BYTES, batch -> loop.execute(() -> forward(buffered, batch)));
    }

    private void forward(PartitionQueue buffered, List<StoredMessage> batch) {
        target.apply(batch.stream().map(StoredMessage::message).toList())
                .whenCompleteAsync(
                        (done, failure) -> {
                            if (failure == null) {
                                failures = 0;
                                problem = null;
                                backOff.reset();
                                buffered.settle(
                                        batch.stream()
                                                .map(StoredMessage::offset)
                                                .toList(),
                                        Settlement.PUBLISHED);
                                poll(buffered);
                                return;
                            }
                            if (++failures >= REPORTED_FAILURES) {
                                problem = NestedExceptionUtils.getMostSpecificCause(failure)
                                        .getMessage();
                            }
                            loop.schedule(backOff.next(), () -> forward(buffered, batch));
                        },
                        loop::execute);
    }

    /** Closes the log. This blocks, so it must not be called on the queue's loop. */
    void close(Waiter waiter) {
        synchronized (this) {
            closed = true;
        }
        CompletableFuture<PartitionQueue> opening = log;
        if (opening != null) {
            waiter.awaitCompletion(opening);
            if (!opening.isCompletedExceptionally()) {
                opening.join().close();
            }
        }
    }
}
