package dev.mqttdq.bridge;

import static java.util.Objects.requireNonNull;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.ingress.session.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.store.Engine;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueues;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Starts and stops the real {@link Bridge}s of one process for the simulation, which does not run the lifecycle manager. */
public final class BridgeAssembly {

    private final BridgeContext context;
    private final Map<String, BridgeCounters> counters = new HashMap<>();
    private final Map<String, Bridge> running = new HashMap<>();
    private Configuration configuration;

    public BridgeAssembly(
            Configuration configuration,
            Engine engine,
            PartitionQueues queues,
            Flows flows,
            Network network,
            LongSupplier nanoTime,
            InstantSource clock,
            Executor blockingTasks) {
        this.configuration = configuration;
        context = new BridgeContext(
                (log, id, settings, counted) -> queues.begin(log, id, settings, counted, false),
                engine,
                new SessionStore(engine.catalog(), "local-sessions.properties"),
                flows,
                new SimpleMeterRegistry(),
                () -> true,
                nanoTime,
                clock,
                network,
                new RemoteLinks(),
                new SourceSessions(() -> this.configuration, bridge -> true),
                blockingTasks,
                clock);
    }

    /** @param join waits for a future */
    public void start(
            Configuration next, String name, Lease lease, boolean paused, Consumer<CompletableFuture<?>> join) {
        configuration = next;
        BridgeSettings settings = settings(name);
        BridgeCounters counted =
                counters.computeIfAbsent(name, any -> new BridgeCounters(name, context.meters(), context.nanoTime()));
        LogId root = context.engine().bridgeLogs().root(settings);
        CompletableFuture<Partitions> opening = Partitions.open(settings, root, context, counted.queue());
        join.accept(opening);
        Partitions open = opening.join();
        counted.found(open.queued());
        open.requireAllOpen();
        Bridge bridge = new Bridge(
                settings,
                ManagedBridge.subscription(next, settings, context.sessions()),
                null,
                open,
                counted,
                context,
                lease);
        bridge.pause(paused);
        running.put(name, bridge);
        bridge.start();
    }

    public void stop(String name) throws InterruptedException {
        requireNonNull(running.remove(name)).stop();
    }

    public void pause(String name, boolean paused) {
        requireNonNull(running.get(name)).pause(paused);
    }

    /** Null while the bridge is not running. */
    public @Nullable BridgeSnapshot snapshot(String name) {
        Bridge bridge = running.get(name);
        return bridge == null ? null : bridge.snapshot(settings(name));
    }

    private BridgeSettings settings(String name) {
        return requireNonNull(configuration.bridges().get(name));
    }
}
