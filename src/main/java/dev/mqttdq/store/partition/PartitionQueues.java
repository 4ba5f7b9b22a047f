package dev.mqttdq.store.partition;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.index.IndexBudget;
import dev.mqttdq.store.index.KeyIndex;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Opens partitions on the logs of any engine. The partitions of a volume share threads, so a hung volume blocks no
 * other. Thread-safe.
 */
public final class PartitionQueues {

    /**
     * The limits that all partitions share. A test uses lower ones to reach them.
     *
     * @param indexedKeys of all partitions together; groups share that memory
     * @param browsedMessages in one result of {@link PartitionQueue#browse}
     */
    public record Limits(long indexedKeys, int browsedMessages) {
        public static final Limits DEFAULT = new Limits(MemoryBudget.OF_PROCESS.indexedKeys(), Integer.MAX_VALUE);
    }

    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final LogStore logs;
    private final Map<String, StoreExecutor> threadsByVolume = new ConcurrentHashMap<>();

    /** Finding a log's volume is I/O, which an event loop that calls {@link #begin} must not wait for. */
    private final Executor volumeLookups;

    private final Supplier<StoreExecutor> executors;

    /**
     * The overflow warning of each bridge. Its partitions share it, so that their number does not multiply the log
     * lines.
     */
    private final Map<String, RepeatedWarning> overflowByBridge = new ConcurrentHashMap<>();

    private final HeapPermits heap;
    private final IndexBudget indexBudget;
    private final int browsedMessages;

    /** @param clock the time base of message ages */
    public PartitionQueues(LogStore logs, InstantSource clock, LongSupplier nanoTime) {
        this(logs, clock, nanoTime, StoreThreads::new, StoreThreads.pool(2));
    }

    /** @param executors called once for each volume */
    public PartitionQueues(
            LogStore logs,
            InstantSource clock,
            LongSupplier nanoTime,
            Supplier<StoreExecutor> executors,
            Executor volumeLookups) {
        this(logs, clock, nanoTime, executors, volumeLookups, Limits.DEFAULT);
    }

    public PartitionQueues(
            LogStore logs,
            InstantSource clock,
            LongSupplier nanoTime,
            Supplier<StoreExecutor> executors,
            Executor volumeLookups,
            Limits limits) {
        indexBudget = new IndexBudget(limits.indexedKeys() * KeyIndex.KEY_BYTES);
        browsedMessages = limits.browsedMessages();
        this.executors = executors;
        this.volumeLookups = volumeLookups;
        this.logs = logs;
        this.clock = clock;
        this.nanoTime = nanoTime;
        heap = new HeapPermits(MemoryBudget.OF_PROCESS.largeRecordPermits(), nanoTime);
    }

    private RepeatedWarning overflowWarning(String bridge) {
        return overflowByBridge.computeIfAbsent(
                bridge, any -> new RepeatedWarning(nanoTime, total -> PendingAppends.logEndOfOverflow(bridge, total)));
    }

    /**
     * Opens a partition asynchronously, and creates its log if that is missing. The result completes on the partition's
     * thread after the first attempt, which takes longer with more segment files and, for a last-value queue, more
     * bytes. It fails with a {@code StorageException} of kind LOCKED if another process or queue uses the directory.
     *
     * <p>Corrupt files, files of a newer version and a failing disk do not fail it: the queue's snapshot reports them,
     * and the queue retries.
     */
    public CompletableFuture<PartitionQueue> begin(
            LogId log, PartitionId id, PartitionSettings settings, QueueCounters counters) {
        return CompletableFuture.supplyAsync(() -> logs.volume(log), volumeLookups)
                .thenCompose(volume -> {
                    StoreExecutor threads = threadsByVolume.computeIfAbsent(volume, any -> executors.get());
                    PartitionContext context = new PartitionContext(
                            id,
                            logs,
                            log,
                            counters,
                            clock,
                            nanoTime,
                            volume,
                            threads,
                            heap,
                            indexBudget,
                            new HashSet<>(),
                            browsedMessages,
                            new StallWatch(nanoTime),
                            overflowWarning(id.bridge()));
                    return new LogPartitionQueue(context, settings).start();
                });
    }

    /** The maximum size of a message, with its topic and properties, in bytes. */
    public static long largestRecordBytes() {
        return MemoryBudget.OF_PROCESS.recordBytes();
    }
}
