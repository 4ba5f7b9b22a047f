package dev.mqttdq.api.metrics;

import dev.mqttdq.bridge.BridgeOperations;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Counts the orphaned queues. That reads the disk, so neither a scrape nor the scheduler's thread waits for it. */
@Component
final class OrphanMetrics {

    private static final Logger log = LoggerFactory.getLogger(OrphanMetrics.class);

    private final BridgeOperations bridges;
    private final AtomicInteger orphans = new AtomicInteger();
    private volatile CompletableFuture<?> counting = CompletableFuture.completedFuture(null);

    OrphanMetrics(BridgeOperations bridges, MeterRegistry registry) {
        this.bridges = bridges;
        Gauge.builder("mqtt_dq_orphaned_queues", orphans::get)
                .description("Queues of removed bridges, whose messages are not delivered")
                .register(registry);
    }

    @Scheduled(initialDelay = 10_000, fixedDelay = 60_000)
    void refresh() {
        if (counting.isDone()) {
            counting = CompletableFuture.runAsync(
                            () -> orphans.set(bridges.orphans().size()))
                    .exceptionally(failure -> {
                        log.warn("Cannot count the orphaned queues ({}); retrying in a minute", failure.getMessage());
                        return null;
                    });
        }
    }
}
