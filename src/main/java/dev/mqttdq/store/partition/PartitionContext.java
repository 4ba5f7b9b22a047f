package dev.mqttdq.store.partition;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.index.IndexBudget;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The identity and resources of a partition, from its opening to its close.
 *
 * @param requestedGroups see {@code PartitionQueue.requestGroup}; owned by the partition's thread
 */
record PartitionContext(
        PartitionId id,
        LogStore logs,
        LogId log,
        QueueCounters counters,
        InstantSource clock,
        LongSupplier nanoTime,
        String volume,
        StoreExecutor threads,
        HeapPermits heap,
        IndexBudget indexBudget,
        Set<String> requestedGroups,
        int browsedMessages,
        StallWatch stalls,
        RepeatedWarning overflow) {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionContext.class);

    /**
     * Runs an action that may hold several copies of a large message. {@link HeapPermits} limits how many run at once.
     */
    void withHeapPermit(Runnable action) {
        HeapPermits.Permit permit = heap.acquire(volume, id.bridge());
        try {
            action.run();
        } finally {
            heap.release(permit);
        }
    }

    <T> T callWithHeapPermit(Supplier<T> action) {
        HeapPermits.Permit permit = heap.acquire(volume, id.bridge());
        try {
            return action.get();
        } finally {
            heap.release(permit);
        }
    }

    /**
     * Runs a caller's listener on the partition's thread. Neither an exception nor an interrupt from the listener
     * affects that thread.
     */
    void callListener(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException e) {
            LOG.error("a listener of partition {} failed: this is a bug", id, e);
        }
        // An interrupt that a listener left behind would close the file at the next write.
        Thread.interrupted();
    }

    StorageException closedException() {
        return new StorageException(StorageException.Kind.CLOSED, "partition " + id + " was closed");
    }
}
