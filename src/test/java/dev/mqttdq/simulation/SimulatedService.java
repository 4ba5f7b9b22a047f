package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.store.BridgeLogs;
import dev.mqttdq.store.Catalog;
import dev.mqttdq.store.Engine;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.LogStore;
import dev.mqttdq.store.Ownership;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.disk.BridgeDirectories;
import dev.mqttdq.store.disk.DiskCatalog;
import dev.mqttdq.store.disk.SimulatedDisk;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** One process of the service, from its start to its crash: the production bridges, store and MQTT client on simulated resources. */
final class SimulatedService implements Lease {

    private record DiskOnly(LogStore logs, BridgeLogs bridgeLogs, Catalog catalog) implements Engine {

        @Override
        public LogId queueLog(String queueId) {
            throw new UnsupportedOperationException("message queues are not simulated");
        }

        @Override
        public LogId deadLetterLog(String queueId) {
            return queueLog(queueId);
        }

        @Override
        public Ownership ownership() {
            return Ownership.EXCLUSIVE;
        }
    }

    final SimulatedPlatform platform;
    final BridgeAssembly bridges;
    private final ObservedLogs logs;
    private final IntegrationFlowContext flows;
    private final CompletableFuture<Void> leased = new CompletableFuture<>();

    SimulatedService(
            Configuration configuration,
            Scheduler scheduler,
            Random random,
            IntFunction<Link> linkByPort,
            SimulatedDisk disk,
            Ledger ledger,
            Trace trace,
            IntegrationFlowContext flows) {
        this.flows = flows;
        platform = new SimulatedPlatform(scheduler, random, port -> {
            ledger.require(leased.isDone(), "a bridge connects before its lease is confirmed");
            return linkByPort.apply(port);
        });
        logs = new ObservedLogs(disk.logs(scheduler.clock()), ledger, trace, platform::isAlive);
        bridges = new BridgeAssembly(
                configuration,
                new DiskOnly(
                        logs,
                        new BridgeDirectories(configuration.dataDir(), dev.mqttdq.file.Disk.REAL),
                        new DiskCatalog(configuration.dataDir())),
                new PartitionQueues(logs, scheduler.clock(), scheduler::nanoTime, () -> platform, Runnable::run),
                new Flows(flows),
                new Network(platform),
                scheduler::nanoTime,
                scheduler.clock(),
                platform.blockingTasks());
    }

    void grantLease() {
        leased.complete(null);
    }

    @Override
    public CompletableFuture<?> confirm() {
        return leased.copy();
    }

    @Override
    public @Nullable String problem() {
        return null;
    }

    /** Frees what the operating system would free. Call it after the process has ended. */
    void cleanUp() {
        logs.closeAll();
        List.copyOf(flows.getRegistry().keySet()).forEach(flows::remove);
    }
}
