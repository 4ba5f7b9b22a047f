package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.listener.ListenerAssembly;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.QueueAssembly;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.replay.ReplayProgress;
import dev.mqttdq.replay.ReplayRange;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.partition.PartitionQueues;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.support.InterceptableChannel;

/**
 * One process of the service, from its start to its end: the production managers, store and MQTT client on simulated
 * resources.
 */
final class SimulatedService implements ActiveConfiguration {

    private record LeasedEngine(Engine disk, LogStore logs, Catalog catalog, Ownership ownership) implements Engine {

        @Override
        public BridgeLogs bridgeLogs() {
            return disk.bridgeLogs();
        }

        @Override
        public LogId queueLog(String queueId) {
            return disk.queueLog(queueId);
        }

        @Override
        public LogId deadLetterLog(String queueId) {
            return disk.deadLetterLog(queueId);
        }

        @Override
        public String bridgePauseKey(String bridge) {
            return disk.bridgePauseKey(bridge);
        }

        @Override
        public String queuePauseKey(String queueId) {
            return disk.queuePauseKey(queueId);
        }

        @Override
        public LogId outcomeLog(String queueId) {
            return disk.outcomeLog(queueId);
        }
    }

    /**
     * @param unit the object that has the counters
     * @param ok whether it reports neither a problem nor a pause
     * @param unsettledDrops the part of the dropped messages that has left the log without a settlement
     */
    record Status(
            Object unit,
            boolean ok,
            boolean subscribed,
            long published,
            long dropped,
            long unsettledDrops,
            long backlog,
            long heldInMemory,

            String text) {

        /** @param receiver null if it is not running */
        Status with(@Nullable Status receiver) {
            return new Status(
                    unit,
                    ok && receiver != null && receiver.ok,
                    subscribed,
                    published,
                    dropped,
                    unsettledDrops,
                    backlog,
                    heldInMemory,
                    text + "; " + (receiver == null ? "no receiver" : receiver.text));
        }
    }

    /** The hosts share one context, so the ID of a flow names its host. */
    private final class HostFlows extends Flows {

        HostFlows() {
            super(flows);
        }

        @Override
        public synchronized IntegrationFlowRegistration inbound(
                String name, MessageProducerSupport adapter, List<PartitionChannel> channels) {
            return super.inbound(flowPrefix() + name, adapter, channels);
        }

        @Override
        public synchronized IntegrationFlowRegistration outbound(String name, IntegrationFlow flow, Object channel) {
            if (channel instanceof InterceptableChannel sending && !name.startsWith(SideBridge.NAME)) {
                sending.addInterceptor(new InFlightWatch(world.ledger));
            }
            return super.outbound(flowPrefix() + name, flow, channel);
        }

        @Override
        public synchronized IntegrationFlowRegistration register(String name, IntegrationFlow flow) {
            return super.register(flowPrefix() + name, flow);
        }
    }

    final SimulatedPlatform platform;
    final SimulatedOwnership ownership;
    private final World world;
    private final Host host;
    private final LossReports lossReports;
    private final IntegrationFlowContext flows;
    private final List<ConfigurationListener> listeners = new ArrayList<>();
    private Configuration configuration;
    private @Nullable ObservedLogs logs;
    private @Nullable BridgeAssembly bridges;
    private @Nullable QueueAssembly queues;
    private @Nullable ListenerAssembly listener;
    private @Nullable SimulatedLoop listenerThread;

    /** @param endsSessions whether unused broker sessions may exist, which are ended without a lease */
    SimulatedService(World world, Host host, IntegrationFlowContext flows, BooleanSupplier endsSessions) {
        this.world = world;
        this.host = host;
        this.flows = flows;
        lossReports = new LossReports(world);
        configuration = world.scenario.configuration(host.name);
        world.ledger.retryLimits.configured(configuration);
        ownership = new SimulatedOwnership(world.scheduler, world.random);
        platform = new SimulatedPlatform(world.scheduler, world.random, port -> {
            world.ledger.require(
                    ownership.mayConnect() || endsSessions.getAsBoolean(),
                    "the service connects without a confirmed lease");
            return host.link(port);
        });
    }

    void start() {
        InstantSource clock = world.scheduler.clock();
        LongSupplier nanoTime = world.scheduler::nanoTime;
        Engine disk = host.disk.engine(configuration, clock);
        logs = new ObservedLogs(disk.logs(), host.name, this::unit, world, platform::isAlive, ownership);
        Engine engine = new LeasedEngine(
                disk,
                logs,
                new ObservedCatalog(
                        disk.catalog(), world.ledger.receptions(host.name), this::partitions, platform::isAlive),
                ownership);
        PartitionQueues partitions =
                new PartitionQueues(logs, clock, nanoTime, () -> platform, Runnable::run, world.sizes.queues());
        Network network = new Network(platform);
        Flows registry = new HostFlows();
        bridges = BridgeAssembly.of(this, engine, partitions, registry, network, nanoTime, clock);
        queues = QueueAssembly.of(this, engine, partitions, registry, network, nanoTime, clock);
        queues.lifecycle().start();
        bridges.lifecycle().start();
        if (host.isMain() && world.scenario.isDirect()) {
            listenerThread = (SimulatedLoop) platform.nextIoThread();
            SerialLoop loop = new SerialLoop(listenerThread, "queue", "listener", "io", nanoTime, platform);
            listener = new ListenerAssembly(
                    this::current, queues, registry, engine.catalog(), network, loop, world.listenerBytes);
            world.consumers.connect(world.wireConsumers.at(this));
        } else if (host.isMain()) {
            world.consumers.connect(queues.subscriptions());
        }
    }

    /** Connects the client at the far end of the link to the listener. Does nothing while that is not running. */
    void accept(Link link) {
        if (listener != null && platform.isAlive()) {
            listenerThread.accept(link, listener);
        }
    }

    /** What the status says about the listener's clients. */
    String clientProblems() {
        return listener.clientProblems();
    }

    private int partitions() {
        return configuration.bridges().values().stream()
                .mapToInt(BridgeSettings::bufferPoolSize)
                .sum();
    }

    /** Shuts down in the order of the Spring phases. */
    void stop() {
        if (listener != null) {
            platform.awaitCompletion(listener.closePublishers());
        }
        queues.quiesce().run();
        bridges.lifecycle().stop();
        queues.lifecycle().stop();
    }

    void reload() {
        Configuration before = configuration;
        configuration = world.scenario.configuration(host.name);
        world.ledger.retryLimits.configured(configuration);
        ConfigurationDiff diff = ConfigurationDiff.between(before, configuration);
        for (ConfigurationListener listener : listeners) {
            try {
                listener.configurationChanged(before, configuration, diff);
            } catch (IllegalStateException | QueueRefusedException e) {
                requireTimeout(e);
            }
        }
    }

    /** Returns false if the request has timed out or was not stored, or if the route does not exist at the moment. */
    boolean pause(String route, boolean paused) {
        String name = world.scenario.nameOf(route);
        try {
            if (route.equals(Scenario.QUEUE)) {
                queues.operations().pause(name, paused ? Pause.UNATTRIBUTED : null);
            } else if (paused) {
                bridges.operations().pause(name, Pause.UNATTRIBUTED);
            } else {
                bridges.operations().resume(name);
            }
            return true;
        } catch (UnknownBridgeException | StorageException e) {
            return false;
        } catch (IllegalStateException | QueueRefusedException e) {
            requireTimeout(e);
            return false;
        }
    }

    void deleteIfFirst(Message message) {
        ScriptedBridges.deleteIfFirst(bridges, world.scenario.nameOf(message.route), message.topic);
    }

    /** Returns the progress of the replay; empty if it is refused. */
    Optional<Supplier<ReplayProgress>> replay(String route, Duration period) {
        long now = world.scheduler.clock().millis();
        try {
            return bridges.operations()
                    .replays(world.scenario.nameOf(route))
                    .filter(replays ->
                            replays.start(new ReplayRange(now - period.toMillis(), now, new TopicFilter("#")), null))
                    .map(replays -> replays::progress);
        } catch (UnknownBridgeException | StorageException e) {
            world.trace.add("the replay is refused: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** A change that times out behind a hung disk is still applied later. */
    private void requireTimeout(RuntimeException failure) {
        if (!Set.of("Not ready", "Message queue not found").contains(String.valueOf(failure.getMessage()))) {
            throw failure;
        }
        world.trace.add("an operator's request fails: " + failure.getMessage());
    }

    /** Of its queue and its enabled bridges, by their current names. */
    Map<String, Status> statuses() {
        Map<String, Status> statuses = new HashMap<>();
        if (queues == null || !platform.isAlive()) {
            return statuses;
        }
        if (host.isMain() && world.scenario.consumers() > 0) {
            String name = world.scenario.nameOf(Scenario.QUEUE);
            queues.operations()
                    .find(name)
                    .map(QueueView::stats)
                    .ifPresent(queue -> statuses.put(
                            name,
                            new Status(
                                    unit(Scenario.QUEUE),
                                    queue.problemOrPause() == null,
                                    queue.localConnected(),
                                    queue.acked(),
                                    queue.dropped() + queue.expired() + queue.replaced(),
                                    0,
                                    queue.messages(),
                                    0,
                                    queue.toString())));
        }
        bridges.operations().bridges().stream()
                .filter(BridgeSnapshot::enabled)
                .forEach(bridge -> statuses.put(bridge.name(), status(bridge)));
        return statuses;
    }

    /** Whether the counters of each bridge and queue account for every message that is not stored any more. */
    boolean countersAddUp() {
        if (queues == null || !platform.isAlive()) {
            return true;
        }
        return bridges.operations().bridges().stream().allMatch(SimulatedService::addsUp)
                && queues.operations().queues().stream().map(QueueView::stats).allMatch(SimulatedService::addsUp);
    }

    private static boolean addsUp(BridgeSnapshot bridge) {
        MessageCounts counts = bridge.counts();
        long queued = bridge.buffered() + bridge.backlog() + bridge.inflight();
        return counts.dequeue() == counts.publish() + counts.drop() && counts.enqueue() == counts.dequeue() + queued;
    }

    private static boolean addsUp(QueueStats queue) {
        long removed = queue.dropped() + queue.expired() + queue.replaced() + queue.deleted() + queue.exported();
        return queue.enqueued() == queue.acked() + queue.resent() + removed + queue.messages();
    }

    /** The current bridge of this name, or the queue; null if there is none. */
    private @Nullable Object unit(String name) {
        return name.equals(Scenario.QUEUE)
                ? queues.lifecycle().all().values().stream().findFirst().orElse(null)
                : bridges.lifecycle().all().get(name);
    }

    private static long drops(BridgeSnapshot bridge, String reason) {
        return bridge.counts().dropByReason().getOrDefault(reason, 0L);
    }

    private Status status(BridgeSnapshot bridge) {
        lossReports.check(unit(bridge.name()), bridge);
        return new Status(
                unit(bridge.name()),
                bridge.status() == BridgeStatus.OK && !bridge.paused(),
                bridge.local() == BridgeSnapshot.Local.SUBSCRIBED,
                bridge.counts().publish(),
                bridge.counts().drop(),
                drops(bridge, "corrupt") + Math.min(drops(bridge, "unmatched"), world.ledger.sentOfDisabledBridges()),
                bridge.counts().enqueue() - bridge.counts().dequeue(),
                bridge.inflight() + bridge.backlog(),
                bridge.name() + " " + bridge.status() + ": " + bridge.statusReason());
    }

    @Override
    public Configuration current() {
        return configuration;
    }

    @Override
    public boolean isComplete() {
        return true;
    }

    @Override
    public void whenComplete(Runnable task) {
        task.run();
    }

    @Override
    public void addListener(ConfigurationListener listener) {
        listeners.add(listener);
    }

    /** Frees what the operating system would free. Call it after the process has ended. */
    void cleanUp() {
        if (logs != null) {
            logs.closeAll();
        }
        List.copyOf(flows.getRegistry().keySet()).stream()
                .filter(id -> id.startsWith(flowPrefix()))
                .forEach(flows::remove);
    }

    private String flowPrefix() {
        return host.name + "-";
    }
}
