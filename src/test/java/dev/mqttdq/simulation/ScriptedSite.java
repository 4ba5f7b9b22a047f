package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.lifecycle.Drainable;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.listener.ListenerAssembly;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.QueueAssembly;
import dev.mqttdq.replay.ReplayProgress;
import dev.mqttdq.replay.ReplayRange;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.util.FileSystemUtils;

/** The production bridges between two {@link ScriptedBroker}s, for a test that scripts one scenario in virtual time. */
final class ScriptedSite implements AutoCloseable {

    private static final int LOCAL_PORT = 1883;

    private static final int STANDBY_PORT = 1885;
    static final String STANDBY = "127.0.0.1:" + STANDBY_PORT;

    /** Longer than the reconnect back-off and the waits of a restore. */
    private static final Duration QUIET_TIME = Duration.ofMinutes(2);

    private final Random random = new Random(1);
    final Scheduler scheduler = new Scheduler(random);

    final ScriptedBroker local = new ScriptedBroker();
    final ScriptedBroker cloud = new ScriptedBroker();

    /** A test may replace it before the start. */
    Link uplink = new Link(scheduler, cloud, Duration.ofMillis(20));

    /** The link to a fallback server at {@link #STANDBY}. A test may replace it before the start. */
    Link standbyLink = uplink;

    final Link loopback = new Link(scheduler, local, Duration.ofMillis(1));
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(Simulator.Flows.class);
    final Trace trace = new Trace(scheduler);
    private final LogCapture logs = new LogCapture(scheduler, trace);
    private final Path directory;
    private ScriptedBridges.@Nullable Reloadable active;

    /** Whether the next configuration subscribes through share groups. */
    boolean clustered;

    /** Null unless the settings declare a queue. */
    @Nullable
    QueueAssembly queues;

    /** Null unless the settings also allow anonymous clients. */
    @Nullable
    ListenerAssembly listener;

    private @Nullable SimulatedLoop listenerThread;

    /** If set, the next process reads it through a {@link MessageClock}, and was built when the simulation began. */
    @Nullable
    InstantSource systemClock;

    private final Instant buildTime = scheduler.clock().instant();
    private @Nullable MessageClock messageClock;
    /** Stands in for the file times, which follow the real clock: the system time of the last crash. */
    private long lastWriteMillis;

    private int starts;
    private int crashes;
    private boolean diskExhausted;

    /** Whether the next process keeps the disk, which knows what is durable. */
    private boolean rebooted;

    /** That of the current process. */
    @Nullable
    SimulatedDisk disk;

    private @Nullable SimulatedPlatform platform;
    private @Nullable BridgeAssembly bridges;

    ScriptedSite(Path directory) {
        this.directory = directory;
    }

    void start(String settings) {
        begin(settings);
        run();
    }

    /** Starts and stops a process whose writes fail for lack of space. */
    void runOnFullDisk(String settings) {
        diskExhausted = true;
        start(settings);
        stop();
        diskExhausted = false;
    }

    /** Starts a process. The settings need not name the servers of {@code local} and {@code remotes.cloud}. */
    void begin(String settings) {
        Configuration configuration = load(settings);
        active = new ScriptedBridges.Reloadable(configuration);
        SimulatedPlatform process = new SimulatedPlatform(scheduler, random, this::linkTo);
        platform = process;
        if (!rebooted) {
            disk = new SimulatedDisk(data(), create("links-" + ++starts), random);
        }
        rebooted = false;
        disk.setExhausted(diskExhausted);
        Engine engine = disk.engine(configuration, scheduler.clock());
        InstantSource clock = scheduler.clock();
        if (systemClock != null) {
            messageClock = new MessageClock(
                    systemClock,
                    scheduler::nanoTime,
                    engine.catalog(),
                    buildTime,
                    limit -> lastWriteMillis < limit ? lastWriteMillis : 0);
            clock = messageClock;
            MessageClock started = messageClock;
            // Closing only saves it, as the first periodic poll of the service does.
            scheduler.after(Duration.ofSeconds(1), started::close);
        }
        bridges = ScriptedBridges.start(
                active, engine, process, scheduler, context, clock, systemClock == null ? clock : systemClock);
        if (!configuration.queues().declared().isEmpty()) {
            Flows flows = new Flows(context.getBean(IntegrationFlowContext.class));
            Network network = new Network(process);
            queues = QueueAssembly.of(
                    active,
                    engine,
                    new PartitionQueues(engine.logs(), clock, scheduler::nanoTime, () -> process, Runnable::run),
                    flows,
                    network,
                    scheduler::nanoTime,
                    clock);
            queues.lifecycle().start();
            if (configuration.queues().listener().allowAnonymous()) {
                listenerThread = (SimulatedLoop) process.nextIoThread();
                SerialLoop loop =
                        new SerialLoop(listenerThread, "queue", "listener", "io", scheduler::nanoTime, process);
                listener =
                        new ListenerAssembly(active::current, queues, flows, engine.catalog(), network, loop, 16 << 20);
            }
        }
    }

    private Link linkTo(int port) {
        return switch (port) {
            case LOCAL_PORT -> loopback;
            case STANDBY_PORT -> standbyLink;
            default -> uplink;
        };
    }

    private Configuration load(String settings) {
        return ConfigurationSources.hocon("""
                        local { server = "127.0.0.1:%d", clientid_prefix = mqtt-dq- }
                        remotes.cloud { server = "127.0.0.1:%d", max_reconnect_delay_s = 5 }
                        """.formatted(LOCAL_PORT, LOCAL_PORT + 1) + settings)
                .property("mqtt-dq.data-dir", data().toString())
                .property("mqtt-dq.node-name", "node")
                .property("mqtt-dq.cluster.secret", "shared")
                .property("mqtt-dq.cluster.enabled", Boolean.toString(clustered))
                .load();
    }

    /** Connects the client at the far end of the link to the listener. */
    void accept(Link link) {
        listenerThread.accept(link, listener);
    }

    /** The losses that the plan of this change would list. */
    List<String> plan(String settings) {
        ConfigurationListener manager = (ConfigurationListener) bridges.operations();
        assertThat(manager.reserve(active.current(), load(settings))).isEmpty();
        return manager.losses();
    }

    void reload(String settings) {
        active.reload(load(settings));
        run(Duration.ofSeconds(1));
    }

    void run() {
        run(QUIET_TIME);
    }

    void run(Duration duration) {
        scheduler.runUntil(() -> false, duration);
    }

    void runUntil(BooleanSupplier condition) {
        assertThat(scheduler.runUntil(condition, QUIET_TIME)).isTrue();
    }

    void pause(String bridge, boolean paused) {
        if (paused) {
            bridges.operations().pause(bridge, new Pause(scheduler.clock().instant(), "ann"));
        } else {
            bridges.operations().resume(bridge);
        }
        run();
    }

    /** Replays the last hour, and returns how that ended. */
    ReplayProgress replay(String bridge) {
        Replays replays = beginReplay(bridge);
        run();
        return replays.progress();
    }

    Replays beginReplay(String bridge) {
        long now = scheduler.clock().millis();
        Replays replays = bridges.operations().replays(bridge).orElseThrow();
        assertThat(replays.start(
                        new ReplayRange(now - Duration.ofHours(1).toMillis(), now, new TopicFilter("#")), null))
                .isTrue();
        return replays;
    }

    /** The payloads of a bridge's dead letters. */
    List<String> deadLetters(String bridge) {
        List<String> payloads = new ArrayList<>();
        StoredMessages letters =
                bridges.operations().contents(bridge).deadLetters().messages();
        for (PartitionQueue partition : ScriptedBridges.partitionsOf(letters)) {
            CompletableFuture<List<StoredMessage>> read = partition.browse(0, Integer.MAX_VALUE, Integer.MAX_VALUE);
            runUntil(read::isDone);
            read.join()
                    .forEach(stored -> payloads.add(new String(stored.message().payload(), StandardCharsets.UTF_8)));
        }
        return payloads;
    }

    /** Deletes queued messages as an operator does, and returns their number. */
    int delete(String bridge, Predicate<StoredMessage> which) {
        int deleted = 0;
        StoredMessages waiting = bridges.operations().contents(bridge).waiting();
        for (PartitionQueue partition : ScriptedBridges.partitionsOf(waiting)) {
            CompletableFuture<Integer> count = partition
                    .browse(0, Integer.MAX_VALUE, Integer.MAX_VALUE)
                    .thenCompose(all -> partition.delete(all.stream()
                            .filter(which)
                            .map(StoredMessage::offset)
                            .toList()));
            runUntil(count::isDone);
            deleted += count.join();
        }
        return deleted;
    }

    void drain() {
        ((Drainable) bridges.operations()).drain();
    }

    void drain(Duration deadline) {
        drain();
        ((Drainable) bridges.operations()).finishBy(scheduler.nanoTime() + deadline.toNanos());
    }

    void hangStorage(Duration duration) {
        platform.hangStorageUntil(scheduler.nanoTime() + duration.toNanos());
    }

    void freeze(Duration duration) {
        platform.freezeUntil(scheduler.nanoTime() + duration.toNanos());
    }

    /** Cuts the uplink, makes these changes meanwhile, and lets the bridges recover. */
    void duringOutage(Runnable changes) {
        uplink.setState(Link.State.REFUSING);
        run(Duration.ofSeconds(5));
        changes.run();
        run(Duration.ofSeconds(5));
        uplink.setState(Link.State.UP);
        run();
    }

    BridgeSnapshot bridge(String name) {
        return bridges.operations().bridges().stream()
                .filter(bridge -> bridge.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    void stop() {
        if (platform != null) {
            bridges.lifecycle().stop();
            if (queues != null) {
                queues.lifecycle().stop();
                queues = null;
            }
            run(Duration.ofSeconds(5));
            if (messageClock != null) {
                messageClock.close();
            }
            platform.close();
            platform = null;
        }
    }

    /**
     * The next process gets the files as they are now. This one is then stopped only to release its locks and flows.
     */
    void crash() throws IOException {
        Path files = data();
        crashes++;
        lastWriteMillis = systemClock == null ? 0 : systemClock.millis();
        FileSystemUtils.copyRecursively(files, data());
        List.of(uplink, loopback).forEach(link -> link.setState(Link.State.REFUSING));
        stop();
        List.of(uplink, loopback).forEach(link -> link.setState(Link.State.UP));
    }

    /** Continues after {@link SimulatedDisk#failPower} with what was durable then. */
    void reboot() {
        List.of(uplink, loopback).forEach(link -> link.setState(Link.State.REFUSING));
        stop();
        disk.reboot();
        rebooted = true;
        List.of(uplink, loopback).forEach(link -> link.setState(Link.State.UP));
    }

    /** Ends the process at once. A power failure also undoes the writes that were not durable. */
    void kill(boolean powerFails) {
        lastWriteMillis = systemClock == null ? 0 : systemClock.millis();
        if (powerFails) {
            disk.failPower();
        } else {
            disk.endProcess();
        }
        reboot();
    }

    QueueContents contents(String bridge) {
        return bridges.operations().contents(bridge);
    }

    MessageClock messageClock() {
        return messageClock;
    }

    private Path data() {
        return create("data-" + crashes);
    }

    private Path create(String name) {
        try {
            return Files.createDirectories(directory.resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try (context;
                logs) {
            stop();
        }
    }
}
