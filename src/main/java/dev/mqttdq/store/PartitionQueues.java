package dev.mqttdq.store;

import dev.mqttdq.config.MemoryBudget;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Opens partitions on the logs of any engine. The partitions of a volume share threads, so a hung volume blocks no other. Thread-safe. */
public final class PartitionQueues {

    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final LogStore logs;
    private final Map<String, StoreExecutor> threadsByVolume = new ConcurrentHashMap<>();

    /** Finding a log's volume is I/O, which an event loop that calls {@link #begin} must not wait for. */
    private final Executor volumeLookups;

    private final Supplier<StoreExecutor> executors;

    private final HeapPermits heap;

    /** What belongs to a partition as long as it lives. */
    record Context(
            PartitionId id,
            LogStore logs,
            LogId log,
            QueueCounters counters,
            InstantSource clock,
            LongSupplier nanoTime,
            String volume,
            StoreExecutor threads,
            HeapPermits heap,
            StallWatch stalls) {}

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
        this.executors = executors;
        this.volumeLookups = volumeLookups;
        this.logs = logs;
        this.clock = clock;
        this.nanoTime = nanoTime;
        heap = new HeapPermits(MemoryBudget.OF_PROCESS.largeRecordPermits(), nanoTime);
    }

    /**
     * Waits for what {@link #begin} has begun.
     *
     * @throws StorageException where it failed
     */
    public static <T> T await(CompletableFuture<T> begun) {
        try {
            return begun.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException refused ? refused : e;
        }
    }

    /**
     * Begins to open the partition on a log, which is created if it is missing. It is open when
     * the first attempt is over, after a time that grows with the number of segment files, and for a last-value queue with
     * their bytes. That is told on the partition's thread, and fails with a {@link StorageException} of kind LOCKED where
     * another process or queue has the directory.
     *
     * <p>Damaged files, files of a later version and a failing disk do not make this fail: the snapshot of the queue tells of
     * them, and the queue keeps trying.
     *
     * @param countFound whether messages found on disk count as enqueued: true when the process starts, false when these
     *     counters know them already
     */
    public CompletableFuture<PartitionQueue> begin(
            LogId log, PartitionId id, PartitionSettings settings, QueueCounters counters, boolean countFound) {
        return CompletableFuture.supplyAsync(() -> logs.volume(log), volumeLookups)
                .thenCompose(volume -> {
                    StoreExecutor threads = threadsByVolume.computeIfAbsent(volume, any -> executors.get());
                    Context context = new Context(
                            id, logs, log, counters, clock, nanoTime, volume, threads, heap, new StallWatch(nanoTime));
                    return new LogPartitionQueue(context, settings, countFound).start();
                });
    }

    /** The largest message that partitions take, with its topic and properties, in bytes. */
    public static long largestRecordBytes() {
        return MemoryBudget.OF_PROCESS.recordBytes();
    }
}
