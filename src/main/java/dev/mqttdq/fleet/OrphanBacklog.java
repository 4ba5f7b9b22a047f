package dev.mqttdq.fleet;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.startup.DataPath;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.OrphanQueue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Counts the messages in orphaned queues for the status messages. Counting opens a queue, which can take long, so it
 * runs on the thread {@code orphan-count}, and again only when the size of the queue's files has changed. Any thread
 * may call {@link #messages}.
 */
@Component
final class OrphanBacklog implements SmartLifecycle, DataPath {

    private static final Logger log = LoggerFactory.getLogger(OrphanBacklog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** @param queues the orphans of one name, with their sizes at the count */
    private record Count(List<OrphanQueue> queues, long messages) {}

    private final ActiveConfiguration configurations;
    private final BridgeOperations bridges;
    private final Engine engine;
    private final LongSupplier nanoTime;
    private final RepeatedWarning failures;
    private final Map<String, Count> counts = new HashMap<>();
    private volatile long messages;
    private @Nullable SerialLoop loop;
    private boolean running;

    OrphanBacklog(ActiveConfiguration configurations, BridgeOperations bridges, Engine engine, LongSupplier nanoTime) {
        this.configurations = configurations;
        this.bridges = bridges;
        this.engine = engine;
        this.nanoTime = nanoTime;
        failures = new RepeatedWarning(nanoTime);
        configurations.addListener((before, after, diff) -> countIfReporting());
    }

    /** The messages and dead letters in the orphaned queues of this instance, at the last count. */
    long messages() {
        return messages;
    }

    @Override
    public synchronized void start() {
        running = true;
        countIfReporting();
    }

    /** Starts the thread only once the instance publishes status messages. */
    private synchronized void countIfReporting() {
        if (running && loop == null && isReporting()) {
            SerialLoop started = new SerialLoop("orphan-count", nanoTime);
            loop = started;
            started.repeat(INTERVAL, this::update);
        }
    }

    private boolean isReporting() {
        return !configurations.current().notifying().at().isEmpty();
    }

    private void update() {
        if (!isReporting()) {
            return;
        }
        try {
            Map<String, List<OrphanQueue>> orphans = list();
            counts.keySet().retainAll(orphans.keySet());
            orphans.forEach(this::recount);
        } catch (StorageException e) {
            failures.warn(log, "Cannot list the orphaned queues for the status message: {}; retrying", e.getMessage());
        }
        messages = counts.values().stream().mapToLong(Count::messages).sum();
    }

    private Map<String, List<OrphanQueue>> list() {
        return bridges.orphans().stream()
                .filter(orphan -> engine.ownership().isLocal(orphan.directory()))
                .collect(Collectors.groupingBy(OrphanQueue::bridge));
    }

    private void recount(String name, List<OrphanQueue> queues) {
        Count known = counts.get(name);
        if (known != null && known.queues().equals(queues)) {
            return;
        }
        try {
            counts.put(name, new Count(queues, bridges.orphanedMessages(name)));
        } catch (UnknownBridgeException adoptedMeanwhile) {
            counts.remove(name);
        } catch (StorageException | IllegalStateException e) {
            failures.warn(
                    log,
                    "Cannot count the orphaned queue {} for the status message: {}; retrying",
                    name,
                    e.getMessage());
        }
    }

    @Override
    public synchronized void stop() {
        running = false;
        if (loop != null) {
            loop.close();
            loop = null;
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return Phases.STATUS_MESSAGES;
    }
}
