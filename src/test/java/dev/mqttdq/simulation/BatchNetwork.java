package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.store.engine.Engine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Several processes of the service around one cloud broker, each with a local broker of its own, in virtual time. */
final class BatchNetwork implements AutoCloseable {

    private static final int LOCAL_PORT = 1883;

    final ScriptedBroker cloud = new ScriptedBroker();

    private final Random random = new Random(1);
    private final Scheduler scheduler = new Scheduler(random);
    final Link uplink = new Link(scheduler, cloud, Duration.ofMillis(20));
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(Simulator.Flows.class);
    private final LogCapture logs = new LogCapture(scheduler, new Trace(scheduler));
    private final List<Node> nodes = new ArrayList<>();
    private final Path directory;
    private int starts;

    BatchNetwork(Path directory) {
        this.directory = directory;
    }

    /** Starts a process whose only bridge has this name, and these settings. */
    Node start(String name, String bridge) {
        return start(name, bridge, "");
    }

    Node start(String name, String bridge, String otherSettings) {
        Node node = new Node(name);
        nodes.add(node);
        node.start("bridges.%s { %s }%n%s".formatted(name, bridge, otherSettings));
        return node;
    }

    void run(Duration duration) {
        scheduler.runUntil(() -> false, duration);
    }

    /** Checks the condition once a second. */
    void runUntil(Duration limit, BooleanSupplier condition) {
        for (long second = 0; second < limit.toSeconds() && !condition.getAsBoolean(); second++) {
            run(Duration.ofSeconds(1));
        }
        assertThat(condition.getAsBoolean()).as("the condition after %s", limit).isTrue();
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
            nodes.forEach(Node::stop);
        }
    }

    final class Node {

        final ScriptedBroker local = new ScriptedBroker();
        final Link loopback = new Link(scheduler, local, Duration.ofMillis(1));
        private final String name;
        private @Nullable SimulatedPlatform platform;
        private @Nullable BridgeAssembly bridges;

        private Node(String name) {
            this.name = name;
        }

        void start(String settings) {
            Configuration configuration = ConfigurationSources.hocon(
                            """
                            local { server = "127.0.0.1:%d", clientid_prefix = mqtt-dq-, max_reconnect_delay_s = 1 }
                            remotes.cloud.server = "127.0.0.1:%d"
                            """.formatted(LOCAL_PORT, LOCAL_PORT + 1) + settings)
                    .property("mqtt-dq.data-dir", create(name).toString())
                    .property("mqtt-dq.node-name", name)
                    .load();
            SimulatedPlatform process =
                    new SimulatedPlatform(scheduler, random, port -> port == LOCAL_PORT ? loopback : uplink);
            platform = process;
            Engine engine = new SimulatedDisk(create(name), create("links-" + ++starts), random)
                    .engine(configuration, scheduler.clock());
            bridges = ScriptedBridges.start(configuration, engine, process, scheduler, context);
            run(Duration.ofSeconds(5));
        }

        BridgeSnapshot bridge() {
            return bridges.operations().bridges().get(0);
        }

        void deleteIfFirst(String topic) {
            ScriptedBridges.deleteIfFirst(bridges, name, topic);
        }

        void pause() {
            bridges.operations().pause(name, Pause.UNATTRIBUTED);
        }

        void resume() {
            bridges.operations().resume(name);
        }

        void stop() {
            if (platform != null) {
                bridges.lifecycle().stop();
                run(Duration.ofSeconds(5));
                platform.close();
                platform = null;
            }
        }
    }
}
