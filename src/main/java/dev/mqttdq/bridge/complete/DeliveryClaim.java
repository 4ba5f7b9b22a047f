package dev.mqttdq.bridge.complete;

import dev.mqttdq.bridge.complete.ClaimFile.Content;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.ingress.SourceProgress;
import dev.mqttdq.status.Completeness;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.LossObserver;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.catalog.Catalog;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one bridge's {@link Completeness} over its rebuilds and the restarts of the service. It only observes: it
 * sends nothing, and holds back no message. A loss moves the start of the period, and the {@link Watermarks} move its
 * end.
 *
 * <p>Thread-safe. The methods for opening, reconfiguring and stopping the bridge may block, as may {@link #losing}.
 */
public final class DeliveryClaim implements LossObserver {

    private final Catalog catalog;
    private final InstantSource clock;
    private final Executor blockingTasks;
    private final ClaimState claim;
    private final ClaimStore store;
    private final AtomicBoolean saving = new AtomicBoolean();

    // Guarded by the store.
    private boolean loaded;
    private boolean inherited;
    private boolean suspended;

    /** Null unless the settings allow a claim. */
    private volatile @Nullable Subject subject;

    /**
     * What the claim is about.
     *
     * @param survivesPowerFailure false with {@code queue.sync = os}, where a power failure can lose stored messages
     */
    private record Subject(String node, String queue, boolean survivesPowerFailure) {}

    /** @param clock the message clock */
    public DeliveryClaim(
            String bridge, Catalog catalog, InstantSource clock, LongSupplier nanoTime, Executor blockingTasks) {
        this.catalog = catalog;
        this.clock = clock;
        this.blockingTasks = blockingTasks;
        claim = new ClaimState(clock);
        store = new ClaimStore(bridge, new ClaimFile(catalog, bridge), clock, nanoTime);
    }

    /** Null if the bridge has no period. */
    public @Nullable Completeness report() {
        return subject == null ? null : claim.report();
    }

    /**
     * Takes over the claim of the bridge's former name. Call it before that bridge's queue is moved.
     *
     * @param continued false if this bridge has a queue of its own, and only recovers the other's messages
     */
    public void takeOver(String former, LogId formerQueue, String node, boolean continued) {
        if (catalog.isShared()) {
            return;
        }
        ClaimFile file = new ClaimFile(catalog, former);
        Content stored = file.read().orElse(null);
        file.delete();
        synchronized (store) {
            if (continued && !inherited) {
                store.reset();
                claim.end(Reason.UNKNOWN);
                restore(stored, node, formerQueue);
                loaded = true;
                inherited = true;
            }
        }
    }

    private void restore(@Nullable Content stored, String node, LogId queue) {
        if (stored == null) {
            return;
        }
        if (stored.node().equals(node) && stored.queue().equals(queue.location())) {
            claim.restore(stored);
        } else {
            claim.end(Reason.NEW);
        }
    }

    /**
     * Allows a claim. Call it before the bridge's partitions open, and before other settings take effect.
     *
     * @param isNew whether the partitions do not exist yet
     */
    public void prepare(String node, LogId queue, StorageSettings storage, boolean isNew) {
        synchronized (store) {
            Subject before = subject;
            if (!loaded) {
                restore(store.read(), node, queue);
                loaded = true;
            }
            boolean hasMoved = before != null && !before.queue.equals(queue.location());
            if (hasMoved || (isNew && !suspended)) {
                end(Reason.NEW);
            }
            suspended = false;
            subject = new Subject(node, queue.location(), storage.sync() == StorageSettings.Sync.ALWAYS);
            store.update(toStore());
        }
    }

    /** Ends the period, because the bridge's settings no longer allow one. Call it before they take effect. */
    public void suspend() {
        if (!catalog.isShared()) {
            synchronized (store) {
                subject = null;
                loaded = true;
                suspended = true;
                end(Reason.SETTINGS);
            }
        }
    }

    private void end(Reason reason) {
        claim.end(reason);
        store.reset();
    }

    /** Returns the observer of a running bridge's source, which must be called about once a second, on one thread. */
    public Consumer<SourceProgress> follow(List<PartitionQueue> partitions) {
        Watermarks marks = new Watermarks();
        return source -> {
            if (subject != null) {
                advance(
                        source,
                        marks,
                        partitions.stream().map(PartitionQueue::snapshot).toList());
            }
        };
    }

    private void advance(SourceProgress source, Watermarks marks, List<PartitionSnapshot> partitions) {
        source.doubts().forEach(claim::doubt);
        if (source.subscribed()) {
            claim.begin();
        }
        // A partition that cannot store may be keeping earlier messages in memory, or may not have read its files yet.
        if (source.lag() != null && partitions.stream().noneMatch(PartitionSnapshot::broken)) {
            marks.add(clock.millis() - source.lag().toMillis(), partitions);
        }
        claim.extendTo(marks.takePassed(partitions));
        saveSoonIfDue();
    }

    /**
     * Saves the claim. Call it when the bridge's partitions have closed.
     *
     * @param isEmpty whether they hold no message, so that a power failure cannot lose any
     */
    public void stopped(boolean isEmpty) {
        synchronized (store) {
            Subject now = subject;
            Content last = now == null ? null : claim.toStore(now.node, now.queue);
            if (now != null && last != null && (now.survivesPowerFailure || isEmpty)) {
                store.write(last);
            } else {
                store.update(null);
            }
        }
    }

    @Override
    public void losing(DropReason drop, long storedAtMillis) {
        Reason reason = ClaimRules.lossOf(drop);
        if (reason != null && subject != null) {
            claim.exclude(storedAtMillis, reason);
            store.delete();
        }
    }

    @Override
    public void notStored(DropReason drop) {
        if (ClaimRules.lossOf(drop) != null && subject != null) {
            claim.exclude(UNKNOWN_TIME, Reason.DROPPED);
            saveSoonIfDue();
        }
    }

    public void doubt(Doubt doubt) {
        claim.doubt(doubt);
    }

    /** Records the doubt that a warning raises, if any. */
    public void warned(WarningKind warning) {
        Doubt doubt = ClaimRules.doubtOf(warning);
        if (doubt != null) {
            claim.doubt(doubt);
        }
    }

    /** What the file may hold while the bridge runs; null if it must be absent. */
    private @Nullable Content toStore() {
        Subject now = subject;
        return now == null || !now.survivesPowerFailure ? null : claim.toStore(now.node, now.queue);
    }

    private void saveSoonIfDue() {
        if (store.isDue(toStore()) && saving.compareAndSet(false, true)) {
            blockingTasks.execute(() -> {
                try {
                    synchronized (store) {
                        store.update(toStore());
                    }
                } finally {
                    saving.set(false);
                }
            });
        }
    }
}
