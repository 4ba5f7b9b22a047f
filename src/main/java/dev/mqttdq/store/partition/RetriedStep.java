package dev.mqttdq.store.partition;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StorageException.Kind;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One kind of a partition's work, which is retried with back-off after a failure. Owned by the partition's thread. */
final class RetriedStep {

    private static final Logger LOG = LoggerFactory.getLogger(RetriedStep.class);

    private final PartitionId id;
    private final LongSupplier nanoTime;
    private final BackOff backOff = BackOff.ofDisk();
    private @Nullable StorageException failure;
    private long retryAt;
    private boolean inFlight;

    RetriedStep(PartitionContext context) {
        id = context.id();
        nanoTime = context.nanoTime();
    }

    /** Runs an action unless it is backing off. */
    void attempt(Runnable action) {
        if (waitNanos(0) > 0) {
            return;
        }
        try {
            action.run();
            completed(null);
        } catch (RuntimeException | OutOfMemoryError e) {
            completed(e);
        }
    }

    /**
     * Starts a write unless it is backing off or the previous one is in flight. It must complete on the owner thread.
     */
    void start(Supplier<CompletableFuture<Void>> write) {
        if (waitNanos(0) > 0) {
            return;
        }
        inFlight = true;
        try {
            write.get()
                    .whenComplete((done, thrown) ->
                            completed(thrown instanceof CompletionException ? thrown.getCause() : thrown));
        } catch (RuntimeException | OutOfMemoryError e) {
            completed(e);
        }
    }

    boolean isInFlight() {
        return inFlight;
    }

    /** Allows an immediate attempt. */
    void reset() {
        failure = null;
        backOff.reset();
    }

    private void completed(@Nullable Throwable thrown) {
        inFlight = false;
        if (thrown instanceof StorageException known) {
            logExpected(known);
            failed(known);
        } else if (thrown != null) {
            logUnexpected(thrown);
            failed(new StorageException(Kind.IO, thrown.toString(), thrown));
        } else if (failure != null) {
            reset();
            LOG.info("Partition {} has recovered", id);
        }
    }

    private void logExpected(StorageException reason) {
        if (failure == null || failure.kind() != reason.kind()) {
            Throwable cause = reason.getCause();
            // A file system error needs no stack trace.
            LOG.atError()
                    .setCause(cause == null || cause instanceof IOException ? null : reason)
                    .log("Partition {}: {}; retrying", id, reason.getMessage());
        }
    }

    /**
     * Logs an unexpected exception unless it repeats the last one. It compares classes, because such an exception has
     * the same kind as an I/O error, which must not hide it.
     */
    private void logUnexpected(Throwable thrown) {
        Throwable previous = failure == null ? null : failure.getCause();
        if (previous == null || previous.getClass() != thrown.getClass()) {
            LOG.error("Partition {}: {}; retrying", id, thrown.toString(), thrown);
        }
    }

    private void failed(StorageException reason) {
        failure = reason;
        retryAt = nanoTime.getAsLong() + backOff.next().toNanos();
    }

    /** The latest failure; null if the step has succeeded since. */
    @Nullable
    StorageException failure() {
        return failure;
    }

    /**
     * How long to wait before the next attempt, in nanoseconds.
     *
     * @param due the result if the step has not failed
     */
    long waitNanos(long due) {
        if (inFlight) {
            return Long.MAX_VALUE;
        }
        return failure == null ? due : Math.max(0, retryAt - nanoTime.getAsLong());
    }
}
