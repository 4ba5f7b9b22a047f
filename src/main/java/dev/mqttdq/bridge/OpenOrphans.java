package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.engine.OrphanQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps some <i>orphaned queues</i> open, which are the queues that removed or disabled bridges have left. One kind is
 * a queue into which an {@link OrphanDrain} moves the messages of a broker session. The other is a queue that was
 * <i>set aside</i> by disabling its bridge, which must be open to <i>give way</i>: to drop its messages when the volume
 * is nearly full.
 *
 * <p>Belongs to the bridge manager's thread. Any thread may call {@link #setAside} and {@link #takeDrops}.
 */
final class OpenOrphans {

    private static final Logger log = LoggerFactory.getLogger(OpenOrphans.class);

    /** A session that a source broker still has for a removed or disabled bridge. */
    record Session(String bridge, BrokerSettings broker, String clientId) {}

    /**
     * An orphaned queue that should be open.
     *
     * @param session the broker session to drain into it; null if there is none
     */
    record Wanted(String name, LogId root, @Nullable Session session) {}

    private final BridgeContext context;
    private final Runnable reconcileSoon;
    private final StoredSelections selections;
    private final RepeatedWarning failures;
    /** Sorted, because the order of hashes depends on the data directory, and a simulated run must not. */
    private final Map<LogId, Orphan> open = new ConcurrentSkipListMap<>(Comparator.comparing(LogId::location));

    private final Set<LogId> closing = ConcurrentHashMap.newKeySet();

    /** Set-aside queues that have turned out not to be empty, so that they are not closed and checked again. */
    private final Set<LogId> kept = new HashSet<>();

    /** The drops that {@link #takeDrops} has not returned yet, by bridge. Guarded by this. */
    private final Map<String, Long> untakenDrops = new HashMap<>();

    OpenOrphans(BridgeContext context, Runnable reconcileSoon) {
        this.context = context;
        this.reconcileSoon = reconcileSoon;
        selections = new StoredSelections(context.engine().catalog());
        failures = new RepeatedWarning(context.nanoTime());
    }

    /**
     * Opens these orphans and closes all others, and starts and finishes their drains.
     *
     * @return the client IDs of the running drains
     */
    List<String> update(Collection<Wanted> wanted) {
        Set<LogId> roots = new HashSet<>();
        wanted.forEach(one -> roots.add(one.root()));
        close(orphan -> !roots.contains(orphan.root) || !orphan.lease.equals(leaseOf(orphan.root)));
        stopDrains(OrphanDrain::isFinished);
        for (Wanted one : wanted) {
            try {
                advance(one);
            } catch (RuntimeException e) {
                close(orphan -> orphan.root.equals(one.root()));
                failures.warn(log, "Cannot open the orphaned queue {}: {}; retrying", one.name(), e.getMessage());
            }
        }
        List<String> draining = new ArrayList<>();
        for (Orphan orphan : open.values()) {
            if (orphan.drain != null) {
                draining.add(orphan.drain.clientId());
            }
        }
        return draining;
    }

    private void advance(Wanted wanted) {
        Orphan orphan = open.get(wanted.root());
        if (orphan == null) {
            orphan = open(wanted.name(), wanted.root(), OrphanQueue.isOfDisabled(wanted.name()));
            if (orphan != null && !orphan.partitions.isDone()) {
                var unused = orphan.partitions.thenAccept(this::reconcileUnlessFailed);
            }
        }
        if (orphan == null || !orphan.partitions.isDone()) {
            return;
        }
        BridgePartitions partitions = orphan.partitions.join();
        partitions.requireAllOpen();
        Session session = wanted.session();
        if (session != null && orphan.drain == null) {
            LocalSubscription subscription = new LocalSubscription(
                    session.bridge(), session.broker(), selections.load(session.bridge()), session.clientId(), null);
            orphan.drain = new OrphanDrain(subscription, partitions, orphan.lease, context);
        }
    }

    /**
     * Asks the manager to continue at once if the queue has opened. After a failure, the next periodic attempt retries
     * instead.
     */
    private void reconcileUnlessFailed(BridgePartitions opened) {
        if (opened.isAllOpen()) {
            reconcileSoon.run();
        }
    }

    /** Begins to open an orphan. Returns null if another instance is responsible for it, or if it is still closing. */
    private @Nullable Orphan open(String name, LogId root, boolean isSetAside) {
        Lease lease = leaseOf(root);
        if (lease == null || closing.contains(root)) {
            return null;
        }
        Orphan orphan = new Orphan(name, root, lease, isSetAside);
        open.put(root, orphan);
        return orphan;
    }

    private @Nullable Lease leaseOf(LogId root) {
        return context.engine().ownership().lease(root);
    }

    /**
     * The location of the open orphan with this name; empty if there is none. Unlike a search of the volumes, this
     * cannot hang.
     */
    Optional<LogId> rootOf(String name) {
        return open.values().stream()
                .filter(orphan -> orphan.name.equals(name))
                .map(orphan -> orphan.root)
                .findFirst();
    }

    /** Tells this class that a bridge has set its queue aside, so that the queue is opened soon. */
    void added() {
        reconcileSoon.run();
    }

    /**
     * Opens the queue of a disabled bridge before it has been renamed, so that it can drop messages to free space. It
     * stays open until the next {@link #update}.
     */
    void openInPlace(String bridge, LogId root) {
        if (!open.containsKey(root)) {
            open(bridge, root, true);
        }
    }

    /** Closes the set-aside queues that are empty and have no session to drain, and returns them. */
    List<Wanted> closeEmpty(Collection<Wanted> wanted) {
        List<Wanted> empty = new ArrayList<>();
        for (Wanted one : wanted) {
            Orphan orphan = open.get(one.root());
            if (one.session() == null && orphan != null && orphan.seemsEmpty() && kept.add(one.root())) {
                close(orphan::equals);
                if (!isClosing(one.root())
                        && BridgePartitions.closed(one.name(), one.root(), context)
                                .isEmpty()) {
                    kept.remove(one.root());
                    empty.add(one);
                } else {
                    reconcileSoon.run();
                }
            }
        }
        return empty;
    }

    /** The messages and dead letters in the open queues that this bridge has set aside. */
    long setAside(String bridge) {
        return open.values().stream()
                .filter(orphan -> orphan.isSetAside && orphan.bridge().equals(bridge))
                .mapToLong(Orphan::messages)
                .sum();
    }

    /** The messages and dead letters of an orphan; empty unless it is open and readable. */
    OptionalLong messages(LogId root) {
        Orphan orphan = open.get(root);
        BridgePartitions opened = orphan == null ? null : orphan.partitions.getNow(null);
        if (orphan == null || opened == null || !opened.isAllOpen() || opened.isAnyBroken()) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(orphan.messages());
    }

    /**
     * The number of messages that this bridge's set-aside queues have dropped for lack of space since the last call.
     */
    synchronized long takeDrops(String bridge) {
        open.values().forEach(Orphan::collectDrops);
        return Objects.requireNonNullElse(untakenDrops.remove(bridge), 0L);
    }

    /** Whether closing has timed out, so that the queue must not be moved or deleted yet. */
    boolean isClosing(LogId root) {
        return closing.contains(root);
    }

    /** Stops all session drains. They resume at the next {@link #update}. */
    void stopDrains() {
        stopDrains(any -> true);
    }

    /** Drains stop in parallel, because each may wait several seconds for its broker. */
    private void stopDrains(Predicate<OrphanDrain> which) {
        List<CompletableFuture<?>> stopping = new ArrayList<>();
        for (Orphan orphan : open.values()) {
            OrphanDrain drain = orphan.drain;
            if (drain != null && which.test(drain)) {
                orphan.drain = null;
                stopping.add(logFailure(CompletableFuture.runAsync(drain::stop, context.blockingTasks()), orphan));
            }
        }
        await(stopping);
    }

    /** Closes these queues, so that they can be adopted, counted or deleted. */
    void closeNamed(Predicate<String> names) {
        close(orphan -> names.test(orphan.name));
    }

    private void close(Predicate<Orphan> which) {
        List<CompletableFuture<?>> closed = new ArrayList<>();
        for (Orphan orphan : open.values().stream().filter(which).toList()) {
            closing.add(orphan.root);
            open.remove(orphan.root);
            closed.add(logFailure(orphan.partitions.thenAcceptAsync(orphan::close, context.blockingTasks()), orphan));
        }
        await(closed);
    }

    private static CompletableFuture<?> logFailure(CompletableFuture<?> stopping, Orphan orphan) {
        return stopping.whenComplete((done, failure) -> {
            if (failure != null) {
                log.error("Cannot close the orphaned queue {}; this is a bug", orphan.name, failure);
            }
        });
    }

    /** Waits for the tasks, but only up to a timeout, because a volume may hang. */
    private void await(List<CompletableFuture<?>> tasks) {
        if (!tasks.isEmpty()) {
            context.network().platform().waiter().awaitAll(tasks, LifecycleManager.Times.DEFAULT.stop());
        }
    }

    private final class Orphan {

        private final String name;
        private final LogId root;
        private final Lease lease;
        private final boolean isSetAside;
        private final QueueCounters counters = new QueueCounters();
        private final CompletableFuture<BridgePartitions> partitions;
        private @Nullable OrphanDrain drain;
        private long collectedOverflow;

        Orphan(String name, LogId root, Lease lease, boolean isSetAside) {
            this.name = name;
            this.root = root;
            this.lease = lease;
            this.isSetAside = isSetAside;
            boolean givesWay = isSetAside && !context.engine().logs().isRemote();
            partitions = BridgePartitions.openOrphan(name, root, givesWay, context, counters);
        }

        String bridge() {
            return OrphanQueue.originalName(name);
        }

        long messages() {
            BridgePartitions opened = partitions.getNow(null);
            return opened == null ? 0 : opened.queued() + opened.deadLetters().count();
        }

        /**
         * Whether the queue appears to hold nothing. That is no proof, because an unreadable partition counts as empty.
         */
        boolean seemsEmpty() {
            if (!partitions.isDone() || drain != null || messages() > 0) {
                return false;
            }
            return !context.engine().logs().exists(context.engine().bridgeLogs().delivered(root));
        }

        void collectDrops() {
            synchronized (OpenOrphans.this) {
                long overflow = counters.drop(DropReason.OVERFLOW);
                BridgePartitions opened = partitions.getNow(null);
                long evicted = opened == null ? 0 : opened.deadLetters().takeEvictions();
                untakenDrops.merge(bridge(), overflow - collectedOverflow + evicted, Long::sum);
                collectedOverflow = overflow;
            }
        }

        void close(BridgePartitions opened) {
            try {
                if (drain != null) {
                    drain.stop();
                }
            } finally {
                opened.close();
                collectDrops();
                closing.remove(root);
            }
        }
    }
}
