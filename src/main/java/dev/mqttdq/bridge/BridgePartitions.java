package dev.mqttdq.bridge;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.settings.StorageSettings.Sync;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.lifecycle.ClosedQueue;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Growth;
import dev.mqttdq.store.PartitionSettings.Use;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * The open partitions of a bridge. Each change of their number starts a new <i>generation</i> of partitions. New
 * messages go to the current generation. The earlier ones, called the <i>surplus</i>, are drained and then deleted, and
 * their messages are sent first on each topic ({@link BridgeLogs.Layout}). Thread-safe.
 */
final class BridgePartitions {

    private static final Logger LOG = LoggerFactory.getLogger(BridgePartitions.class);

    /** The current generation, then the earlier ones, oldest first. */
    private final List<Generation> generations = new ArrayList<>();

    /** Held while files are closed or deleted. A separate lock keeps the status available while a volume hangs. */
    private final Object closing = new Object();

    private final DeadLetters deadLetters;

    private final LogStore logs;
    private final Waiter waiter;
    private @Nullable RuntimeException failure;

    /** The partition with the copies of delivered messages; null unless {@code queue.keep_delivered} is set. */
    private @Nullable PartitionQueue delivered;

    private BridgePartitions(LogStore logs, Waiter waiter, DeadLetters deadLetters) {
        this.waiter = waiter;
        this.logs = logs;
        this.deadLetters = deadLetters;
    }

    private record Generation(List<PartitionQueue> queues, List<LogId> ids) {}

    /** Begins to open a partition, as {@link PartitionQueues#begin} does. */
    @FunctionalInterface
    interface Opener {

        CompletableFuture<PartitionQueue> begin(
                LogId log, PartitionId id, PartitionSettings settings, QueueCounters counters);
    }

    /**
     * Creates the dead letters of a bridge. Their partition is opened only if it exists, or when the first one arrives.
     * It has separate counters, because the bridge has already counted each dead letter as dropped.
     */
    private static DeadLetters deadLetters(
            String bridge, LogId log, long maxBytes, boolean automatic, BridgeContext context) {
        return new DeadLetters(
                context.engine().logs().exists(log),
                maxBytes,
                automatic,
                (how, drops) -> context.partitions().begin(log, new PartitionId(bridge + "-dead", 0), how, drops));
    }

    static ClosedQueue closed(String bridge, LogId root, BridgeContext context) {
        PartitionId id = new PartitionId(bridge + "-orphan", 0);
        return new ClosedQueue(
                bridge,
                root,
                context.engine(),
                log -> context.partitions().begin(log, id, PartitionSettings.UNLIMITED, new QueueCounters()),
                context.network().platform().waiter());
    }

    /**
     * The settings of a partition. One of an earlier generation receives nothing and has no size limit. The limit is
     * per partition, so lowering it while raising the number of partitions would otherwise cut the existing backlog.
     */
    private static PartitionSettings partitionSettings(BridgeSettings settings, boolean current) {
        return current
                ? partitionSettings(settings)
                : partitionSettings(settings).unbounded();
    }

    private static PartitionSettings partitionSettings(BridgeSettings settings) {
        StorageSettings queue = settings.queue();
        long maxAge = queue.maxAge().isZero() ? Long.MAX_VALUE : queue.maxAge().toMillis();
        return new PartitionSettings(
                        queue.segBytes(),
                        queue.maxTotalBytes(),
                        queue.sync() == Sync.ALWAYS,
                        queue.keep() == Keep.LATEST ? Use.LATEST_OF_BRIDGE : Use.BRIDGE,
                        new QueueLimits(Long.MAX_VALUE, Long.MAX_VALUE, maxAge))
                .committingEvery(queue.commitInterval())
                .compressing(queue.compress())
                .trackingNewMessages(settings.liveFirst())
                .growing(queue.hasAutomaticLimit() ? Growth.BACKLOG : Growth.NONE)
                .waitingWhenFull(queue.whenFull() == StorageSettings.WhenFull.WAIT);
    }

    /**
     * Opens all partitions in parallel. Completes normally even if some fail, so that the caller can close the others.
     */
    static CompletableFuture<BridgePartitions> open(
            BridgeSettings settings, LogId root, BridgeContext context, QueueCounters counters) {
        if (settings.mayReceiveSparkplug()) {
            context.engine().bridgeLogs().partitionByEdgeNode(root);
        }
        BridgeLogs.Layout layout = context.engine().bridgeLogs().prepare(root, settings.bufferPoolSize());
        LogStore logs = context.engine().logs();
        Opener opener = context.partitions();
        BridgePartitions partitions = new BridgePartitions(
                logs,
                context.network().platform().waiter(),
                deadLetters(
                        settings.name(),
                        layout.deadLetters(),
                        settings.queue().deadLetterBytes(),
                        settings.queue().hasAutomaticDeadLetterLimit(),
                        context));
        partitions.reconfigureDeadLetters(settings.queue());
        counters.reopening();
        int recovered = context.engine().bridgeLogs().recoveredGenerations(root);
        List<LogId> recoveredLogs =
                layout.earlier().stream().limit(recovered).flatMap(List::stream).toList();
        CompletableFuture<BridgePartitions> opened = partitions.openAll(
                layout,
                (log, index) -> opener.begin(
                        log,
                        new PartitionId(settings.name(), index),
                        partitionSettings(settings, layout.current().contains(log))
                                .asRecovered(recoveredLogs.contains(log)),
                        counters));
        CompletableFuture<?> kept =
                partitions.openDelivered(settings, context.engine().bridgeLogs().delivered(root), opener);
        return opened.thenCombine(kept, (all, copies) -> all);
    }

    /**
     * Opens an orphaned queue, which a removed or disabled bridge has left, like {@link #open} but without limits. Its
     * copies of delivered messages stay closed.
     *
     * @param givesWay whether it drops messages when its volume is nearly full
     */
    static CompletableFuture<BridgePartitions> openOrphan(
            String name, LogId root, boolean givesWay, BridgeContext context, QueueCounters counters) {
        BridgeLogs.Layout layout = context.engine().bridgeLogs().layout(root);
        long deadLetterBytes = givesWay ? StorageSettings.GUARANTEED_DEAD_LETTER_BYTES : Long.MAX_VALUE;
        BridgePartitions partitions = new BridgePartitions(
                context.engine().logs(),
                context.network().platform().waiter(),
                deadLetters(name, layout.deadLetters(), deadLetterBytes, givesWay, context));
        PartitionSettings settings = PartitionSettings.UNLIMITED.growing(givesWay ? Growth.SET_ASIDE : Growth.NONE);
        return partitions
                .openAll(
                        layout,
                        (log, index) ->
                                context.partitions().begin(log, new PartitionId(name, index), settings, counters))
                .thenCombine(partitions.deadLetters.whenCounted(), (all, letters) -> all);
    }

    private CompletableFuture<BridgePartitions> openAll(
            BridgeLogs.Layout layout, BiFunction<LogId, Integer, CompletableFuture<PartitionQueue>> opener) {
        List<List<LogId>> all = new ArrayList<>(layout.earlier());
        all.add(0, layout.current());
        Map<LogId, CompletableFuture<PartitionQueue>> opening = new HashMap<>();
        for (LogId log : all.stream().flatMap(List::stream).toList()) {
            try {
                opening.put(log, opener.apply(log, opening.size()));
            } catch (RuntimeException e) {
                opening.put(log, CompletableFuture.failedFuture(e));
            }
        }
        return CompletableFuture.allOf(opening.values().toArray(CompletableFuture[]::new))
                .handle((done, failed) -> {
                    all.forEach(generation -> add(generation, opening));
                    return this;
                });
    }

    /**
     * Opens the copies of delivered messages, or deletes them if the bridge keeps none. A failure does not stop the
     * bridge, because delivery matters more than a replay.
     */
    private CompletableFuture<?> openDelivered(BridgeSettings settings, LogId log, Opener opener) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        try {
            if (!settings.queue().keepDelivered().isZero()) {
                PartitionSettings unlimited = DeliveredMessages.settings(settings.queue(), Long.MAX_VALUE);
                done = opener.begin(
                                log, new PartitionId(settings.name() + "-delivered", 0), unlimited, new QueueCounters())
                        .thenAccept(this::setDelivered);
            } else if (logs.exists(log)) {
                logs.delete(log);
            }
        } catch (StorageException e) {
            done = CompletableFuture.failedFuture(e);
        }
        return done.exceptionally(cause -> {
            LOG.error(
                    "{}: cannot open or delete its delivered messages: {}; retrying at its next start",
                    settings.name(),
                    NestedExceptionUtils.getMostSpecificCause(cause).getMessage());
            return null;
        });
    }

    private synchronized void setDelivered(PartitionQueue opened) {
        delivered = opened;
    }

    synchronized @Nullable PartitionQueue delivered() {
        return delivered;
    }

    private synchronized void add(List<LogId> ids, Map<LogId, CompletableFuture<PartitionQueue>> opened) {
        Generation generation = new Generation(new ArrayList<>(), ids);
        generations.add(generation);
        for (LogId id : ids) {
            try {
                generation.queues.add(StoreFutures.await(Objects.requireNonNull(opened.get(id))));
            } catch (RuntimeException e) {
                failure = Objects.requireNonNullElse(failure, e);
            }
        }
    }

    /** Throws the first failure of {@link #open}, if there was one. */
    synchronized void requireAllOpen() {
        if (failure != null) {
            throw failure;
        }
    }

    synchronized boolean isAllOpen() {
        return failure == null;
    }

    /** Generates an ID for the stream that each current partition forms on a batched link. */
    List<String> newStreamIds(RandomGenerator random) {
        return present().stream()
                .map(partition -> BatchHeader.newStreamId(random))
                .toList();
    }

    /** Whether any partition is unusable, so that its messages may be missing from a count. */
    boolean isAnyBroken() {
        return allSnapshots().anyMatch(PartitionSnapshot::broken);
    }

    /** The partitions for new messages, by index. */
    synchronized List<PartitionQueue> present() {
        return List.copyOf(generations.get(0).queues);
    }

    /** The earlier generations, oldest first, then the current one. */
    synchronized List<List<PartitionQueue>> oldestFirst() {
        return Stream.concat(generations.stream().skip(1), generations.stream().limit(1))
                .map(generation -> List.copyOf(generation.queues))
                .toList();
    }

    synchronized boolean hasSurplus() {
        return generations.size() > 1;
    }

    /** Whether the oldest of the earlier generations is empty. */
    synchronized boolean isSurplusEmpty() {
        return hasSurplus() && snapshots().get(1).stream().allMatch(BridgePartitions::isEmpty);
    }

    private static boolean isEmpty(PartitionSnapshot snapshot) {
        return snapshot.buffered() == 0 && snapshot.dispatched() == 0 && !snapshot.broken();
    }

    /**
     * Closes and deletes the empty generation. Blocks.
     *
     * @throws StorageException if the deletion is incomplete
     */
    void retireSurplus() {
        synchronized (closing) {
            Generation empty;
            synchronized (this) {
                empty = generations.remove(1);
            }
            empty.queues.forEach(PartitionQueue::close);
            empty.ids.forEach(logs::delete);
        }
    }

    /** The present generation, then the earlier ones. */
    synchronized List<List<PartitionSnapshot>> snapshots() {
        return generations.stream()
                .map(generation ->
                        generation.queues.stream().map(PartitionQueue::snapshot).toList())
                .toList();
    }

    Stream<PartitionSnapshot> allSnapshots() {
        return snapshots().stream().flatMap(List::stream);
    }

    long queued() {
        return allSnapshots()
                .mapToLong(partition -> partition.buffered() + partition.dispatched())
                .sum();
    }

    DeadLetters deadLetters() {
        return deadLetters;
    }

    /** The whole backlog, with the earlier generations last. */
    synchronized StoredMessages waiting() {
        return new StoredMessages(all().toList());
    }

    /**
     * Makes each partition drop the messages that a test finds outdated when their turn comes.
     *
     * @param tests creates one test for each partition
     */
    synchronized void dropOutdated(Supplier<Predicate<StoredMessage>> tests) {
        all().forEach(queue -> queue.dropOutdated(tests.get()));
    }

    synchronized void reconfigure(BridgeSettings settings) {
        List<PartitionQueue> current = present();
        all().forEach(queue -> queue.reconfigure(partitionSettings(settings, current.contains(queue))
                .asRecovered(queue.settings().recovered())));
        reconfigureDeadLetters(settings.queue());
    }

    private void reconfigureDeadLetters(StorageSettings queue) {
        deadLetters.reconfigure(queue.deadLetterBytes(), queue.hasAutomaticDeadLetterLimit(), queue.compress());
    }

    void close() {
        synchronized (closing) {
            List<PartitionQueue> open;
            synchronized (this) {
                open = Stream.concat(all(), Stream.ofNullable(delivered)).toList();
            }
            open.forEach(PartitionQueue::close);
            deadLetters.close(waiter);
        }
    }

    private Stream<PartitionQueue> all() {
        return generations.stream().flatMap(generation -> generation.queues.stream());
    }
}
