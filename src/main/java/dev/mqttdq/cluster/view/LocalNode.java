package dev.mqttdq.cluster.view;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.store.engine.Engine;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the state of this instance. Without peers, that is also the view of the whole cluster. Thread-safe and
 * non-blocking.
 */
public final class LocalNode implements ClusterViews {

    private final String name;
    private final String instance = UUID.randomUUID().toString();
    private final Supplier<List<BridgeSnapshot>> bridges;
    private final InstantSource clock;
    private final Duration timeout;
    private final Instant started;
    private volatile @Nullable ReplicaState replica;
    private volatile Optional<Engine> engine = Optional.empty();

    /** Starts counting the uptime. The timeout is not used here; it is only reported in the {@link ClusterView}. */
    public LocalNode(String name, Supplier<List<BridgeSnapshot>> bridges, InstantSource clock, Duration timeout) {
        this.name = name;
        this.bridges = bridges;
        this.clock = clock;
        this.timeout = timeout;
        this.started = clock.instant();
    }

    public String name() {
        return name;
    }

    /** The ID of this process, which changes with each start. */
    public String instance() {
        return instance;
    }

    /** The view of this instance only. */
    public NodeView view() {
        long uptime = Duration.between(started, clock.instant()).toSeconds();
        return new NodeView(
                name,
                instance,
                uptime,
                bridges.get(),
                replica,
                engine.stream().flatMap(LocalNode::problems).toList(),
                List.of(),
                List.of());
    }

    /** Includes the engine's problems in all later views. */
    public LocalNode reporting(Engine used) {
        engine = Optional.of(used);
        return this;
    }

    private static Stream<String> problems(Engine engine) {
        return Stream.concat(Stream.ofNullable(engine.problem()), engine.warnings().stream());
    }

    public boolean isEngineAvailable() {
        return engine.map(Engine::problem).isEmpty();
    }

    /** Includes this state in all later views. */
    public void publish(ReplicaState state) {
        replica = state;
    }

    @Override
    public ClusterView current() {
        return new ClusterView(List.of(view()), List.of(), timeout);
    }
}
