package dev.mqttdq.bridge;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.engine.OrphanQueue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires the copies of delivered messages in <i>orphaned queues</i>, which removed or disabled bridges have left. A
 * removed bridge has no settings any more, so its {@code queue.keep_delivered} is stored while it runs. The log of its
 * copies then stays open with that age limit, and is deleted when it is empty.
 *
 * <p>Belongs to the bridge manager's thread.
 */
final class OrphanCopies {

    private static final Logger log = LoggerFactory.getLogger(OrphanCopies.class);

    private static final int VERSION = 1;
    private static final String GROUP = "bridge.kept";
    private static final String PERIOD = "keep_delivered_ms";

    private record Expiring(Lease lease, CompletableFuture<PartitionQueue> partition) {}

    private final BridgeContext context;
    private final Catalog catalog;
    private final RepeatedWarning failures;

    /** The open copies, by the root of their orphan. */
    private final Map<LogId, Expiring> open = new HashMap<>();

    OrphanCopies(BridgeContext context) {
        this.context = context;
        catalog = context.engine().catalog();
        failures = new RepeatedWarning(context.nanoTime());
    }

    /**
     * Stores the bridge's {@code queue.keep_delivered}. A value of 0 leaves the stored one unchanged, because that
     * still applies to any copies that the bridge has left in another directory.
     */
    static void savePeriod(BridgeSettings bridge, Catalog catalog) {
        Duration period = bridge.queue().keepDelivered();
        if (period.isZero()) {
            return;
        }
        Properties stored = new Properties();
        stored.setProperty(PERIOD, Long.toString(period.toMillis()));
        try {
            if (!stored.equals(read(bridge.name(), catalog))) {
                new VersionedProperties(VERSION, stored).write(catalog, key(bridge.name()));
            }
        } catch (StorageException e) {
            // Continue without saving: otherwise a full disk would stop the bridge that could free it by delivering.
            log.warn(
                    "Bridge {}: cannot save its queue.keep_delivered: {}; retrying at its next start",
                    bridge.name(),
                    e.getMessage());
        }
    }

    /**
     * Stores the period also under the new name that a disabled bridge's queue gets, so that its copies still expire.
     */
    static void copyPeriod(String bridge, String aside, Catalog catalog) {
        Properties stored = read(bridge, catalog);
        if (!stored.isEmpty()) {
            new VersionedProperties(VERSION, stored).write(catalog, key(aside));
        }
    }

    void forget(String bridge) {
        catalog.delete(key(bridge));
    }

    /** Whether a bridge may have left copies. */
    boolean isNeeded() {
        try {
            return !catalog.list(GROUP).isEmpty();
        } catch (StorageException e) {
            warn("the catalog", e);
            return true;
        }
    }

    /** Expires the copies of these orphans and of no others. Returns false if it has to be called again soon. */
    boolean update(List<OrphanQueue> orphans) {
        List<LogId> roots = orphans.stream().map(OrphanQueue::directory).toList();
        close(open.entrySet().stream()
                .filter(one -> !roots.contains(one.getKey())
                        || !one.getValue()
                                .lease
                                .equals(context.engine().ownership().lease(one.getKey())))
                .map(Map.Entry::getKey)
                .toList());
        boolean complete = true;
        for (OrphanQueue orphan : orphans) {
            try {
                expire(orphan);
            } catch (RuntimeException e) {
                close(List.of(orphan.directory()));
                warn(orphan.directory(), e);
                complete = false;
            }
        }
        return complete && open.values().stream().allMatch(one -> one.partition.isDone());
    }

    private void expire(OrphanQueue orphan) {
        LogId root = orphan.directory();
        LogId copies = context.engine().bridgeLogs().delivered(root);
        Expiring expiring = open.get(root);
        if (expiring == null) {
            Lease lease = context.engine().ownership().lease(root);
            String period = read(orphan.bridge(), catalog).getProperty(PERIOD);
            if (lease != null && period != null && context.engine().logs().exists(copies)) {
                PartitionSettings settings = DeliveredMessages.expiring(Duration.ofMillis(Long.parseLong(period)));
                PartitionId id = new PartitionId(orphan.bridge() + "-orphan-delivered", 0);
                open.put(
                        root,
                        new Expiring(lease, context.partitions().begin(copies, id, settings, new QueueCounters())));
            }
        } else if (expiring.partition.isDone()) {
            PartitionQueue partition = StoreFutures.await(expiring.partition);
            PartitionSnapshot snapshot = partition.snapshot();
            if (snapshot.messages() == 0 && !snapshot.broken()) {
                open.remove(root);
                partition.close();
                context.engine().logs().delete(copies);
                log.info("Removed bridge {}: its last kept message has expired", orphan.bridge());
            }
        }
    }

    private void warn(Object place, RuntimeException cause) {
        failures.warn(
                log,
                "Cannot expire the kept messages of a removed bridge in {}: {}; retrying",
                place,
                cause.getMessage());
    }

    /**
     * Closes all logs, so that they can be adopted, counted or purged. A hung volume delays this only up to a timeout.
     */
    void stop() {
        close(List.copyOf(open.keySet()));
    }

    private void close(List<LogId> roots) {
        List<CompletableFuture<Void>> closing = roots.stream()
                .flatMap(root -> Stream.ofNullable(open.remove(root)))
                .map(one -> one.partition.thenAcceptAsync(PartitionQueue::close, context.blockingTasks()))
                .toList();
        if (!closing.isEmpty()) {
            context.network().platform().waiter().awaitAll(closing, LifecycleManager.Times.DEFAULT.stop());
        }
    }

    private static Properties read(String bridge, Catalog catalog) {
        return VersionedProperties.read(catalog, key(bridge), VERSION).properties();
    }

    private static String key(String bridge) {
        return GROUP + "/" + bridge + ".properties";
    }
}
