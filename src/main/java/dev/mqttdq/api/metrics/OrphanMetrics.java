package dev.mqttdq.api.metrics;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.cluster.owners.BridgeOwners;
import dev.mqttdq.store.engine.OrphanQueue;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Counts the orphaned queues that may hold messages. That reads the disk, so neither a scrape nor the scheduler's thread
 * waits for it. Only one refresh runs at a time.
 */
@Component
final class OrphanMetrics {

    private static final Logger log = LoggerFactory.getLogger(OrphanMetrics.class);

    private static final int REFRESHES_PER_RECOUNT = 60;

    private final BridgeOperations bridges;
    private final BridgeOwners owners;
    private final Map<String, Orphan> known = new HashMap<>();
    private final AtomicInteger orphans = new AtomicInteger();
    private volatile CompletableFuture<?> counting = CompletableFuture.completedFuture(null);

    OrphanMetrics(BridgeOperations bridges, BridgeOwners owners, MeterRegistry registry) {
        this.owners = owners;
        this.bridges = bridges;
        Gauge.builder("mqtt_dq_orphaned_queues", orphans::get)
                .description("Queues of removed bridges that hold messages, or are not counted yet")
                .register(registry);
    }

    @Scheduled(initialDelay = 10_000, fixedDelay = 30_000)
    void refresh() {
        if (counting.isDone()) {
            counting = CompletableFuture.runAsync(this::count).exceptionally(failure -> {
                log.warn("Cannot count the orphaned queues ({}); retrying in 30 s", failure.getMessage());
                return null;
            });
        }
    }

    private void count() {
        Map<String, Long> sizes = bridges.orphans().stream()
                .filter(orphan -> owners.isHere(orphan.bridge()))
                .collect(Collectors.toMap(OrphanQueue::bridge, OrphanQueue::bytesOnDisk, Long::sum));
        known.keySet().retainAll(sizes.keySet());
        sizes.forEach(
                (bridge, bytes) -> known.computeIfAbsent(bridge, Orphan::new).update(bytes));
        orphans.set(
                (int) known.values().stream().filter(orphan -> !orphan.empty).count());
    }

    /** Counting opens the queue and interrupts the drain of its broker session, so it is rare and awaits a stable size. */
    private final class Orphan {

        private final String bridge;
        private long lastBytes = -1;
        private long bytesWithMessages = -1;
        private long refreshesUntilCount;
        private boolean empty;

        Orphan(String bridge) {
            this.bridge = bridge;
        }

        void update(long bytes) {
            refreshesUntilCount--;
            // An empty one is recounted even at the same size, because its journal is preallocated.
            if (refreshesUntilCount <= 0 && bytes == lastBytes && bytes != bytesWithMessages) {
                refreshesUntilCount = REFRESHES_PER_RECOUNT;
                try {
                    empty = bridges.orphanedMessages(bridge) == 0;
                    bytesWithMessages = empty ? -1 : bytes;
                } catch (RuntimeException e) {
                    empty = false;
                    log.warn(
                            "Removed bridge {}: cannot count its messages ({}); retrying later",
                            bridge,
                            e.getMessage());
                }
            }
            lastBytes = bytes;
        }
    }
}
