package dev.mqttdq.store.partition;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Runs the partitions of one volume, each on one thread at a time. A simulation replaces the {@link StoreThreads}.
 * Thread-safe.
 */
public interface StoreExecutor {

    /** Runs one iteration of a partition, which may block on the storage. */
    void execute(Runnable iteration);

    /** @param wakeUp must not block */
    Future<?> schedule(Runnable wakeUp, long nanos);

    /** Whether an idle partition may wait on its thread for more requests, which saves a handover. */
    boolean hasSpareThreads();

    /** Whether partitions are waiting for a thread. */
    boolean isSaturated();

    /** Blocks another thread until a partition has completed this future. */
    void join(CompletableFuture<?> future);
}
