package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.store.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** The production bridges with a remote behind a {@link BrokerGateway}, in virtual time. */
final class GatewaySite implements AutoCloseable {

    static final int REMOTE_PORT = 1884;

    private static final int LOCAL_PORT = 1883;

    final Random random = new Random(1);
    final Scheduler scheduler = new Scheduler(random);
    final Trace trace = new Trace(scheduler);

    final ScriptedBroker local = new ScriptedBroker();
    final ScriptedBroker cloud = new ScriptedBroker();
    final BrokerGateway gateway = new BrokerGateway(scheduler, cloud);
    final Restrictions restrictions = new Restrictions(scheduler);

    /** A test may replace it before the start. */
    Link uplink = new Link(scheduler, gateway, Duration.ofMillis(20));

    /** Refuses connections unless a test replaces it. */
    Link otherPorts = new Link(scheduler, gateway, Duration.ZERO);

    /** TCP connections to the remote, including refused ones. */
    int connectionAttempts;

    private final Link loopback = new Link(scheduler, local, Duration.ofMillis(1));
    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(Simulator.Flows.class);
    private final LogCapture logs = new LogCapture(scheduler, trace);
    private final Path directory;
    private @Nullable SimulatedPlatform platform;
    private @Nullable BridgeAssembly bridges;

    GatewaySite(Path directory) {
        this.directory = directory;
        cloud.model.policies.add(restrictions);
        otherPorts.setState(Link.State.REFUSING);
    }

    /** Starts a process. The settings need not name the servers of {@code local} and {@code remotes.cloud}. */
    void start(String settings) throws IOException {
        Path data = Files.createDirectories(directory.resolve("data"));
        Configuration configuration = ConfigurationSources.hocon("""
                        local { server = "127.0.0.1:%d", clientid_prefix = mqtt-dq- }
                        remotes.cloud { server = "127.0.0.1:%d", username = site }
                        """.formatted(LOCAL_PORT, REMOTE_PORT) + settings)
                .property("mqtt-dq.data-dir", data.toString())
                .property("mqtt-dq.node-name", "node")
                .load();
        SimulatedPlatform process = new SimulatedPlatform(scheduler, random, port -> {
            connectionAttempts += port == LOCAL_PORT ? 0 : 1;
            return port == LOCAL_PORT ? loopback : port == REMOTE_PORT ? uplink : otherPorts;
        });
        platform = process;
        Engine engine = new SimulatedDisk(data, Files.createTempDirectory(directory, "links"), random)
                .engine(configuration, scheduler.clock());
        bridges = ScriptedBridges.start(configuration, engine, process, scheduler, context);
    }

    void run(Duration duration) {
        scheduler.runUntil(() -> false, duration);
    }

    /** Checks the condition once a second. */
    void runUntil(Duration limit, BooleanSupplier condition) {
        for (int second = 0; second < limit.toSeconds() && !condition.getAsBoolean(); second++) {
            run(Duration.ofSeconds(1));
        }
        assertThat(condition.getAsBoolean())
                .as("%s", bridges.operations().bridges())
                .isTrue();
    }

    BridgeOperations operations() {
        return bridges.operations();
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
            run(Duration.ofSeconds(5));
            platform.close();
            platform = null;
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
