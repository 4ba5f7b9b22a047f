package dev.mqttdq.store.kafka;

import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.boot.ssl.SslBundles;

/**
 * A Kafka deployment as the target of a migration. The migration owns every slot, and service instances do not join
 * until {@link #complete} is called. Methods block and throw {@link StorageException}. Not thread-safe.
 */
public final class KafkaImport implements AutoCloseable {
    static final String IN_PROGRESS = "migration/in-progress";
    private static final String COMPLETE = "migration/complete";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(200);

    /** This timeout is long, because a new cluster creates its offsets topic only at the first request for a group. */
    private static final int GROUP_TIMEOUT_MS = 30_000;

    private final EngineSettings settings;
    private final byte[] source;
    private final LongSupplier nanoTime;
    private final KafkaEngine engine;

    /** @param source identifies the data that is migrated */
    public KafkaImport(EngineSettings settings, SslBundles bundles, String source, LongSupplier nanoTime) {
        this.settings = settings;
        this.source = source.getBytes(StandardCharsets.UTF_8);
        this.nanoTime = nanoTime;
        engine = new KafkaEngine(
                settings,
                new Ownership.Member("migrate", new ServerAddress("migrate.invalid", 0)),
                bundles,
                nanoTime,
                new SimpleMeterRegistry());
    }

    /** Connects and takes over all slots. Refuses a deployment that is running or holds other data. */
    public void connect() {
        // Wait for the group to become empty, because an interrupted migration stays a member until its session times
        // out.
        await(
                () -> engine.probe.groupSize(GROUP_TIMEOUT_MS) == 0,
                settings.takeoverAfter().multipliedBy(2),
                () -> "instances of deployment '" + settings.deployment() + "' are running; stop them first");
        engine.startImport();
        await(engine.ownership()::isCoordinator, TIMEOUT, this::whyUnowned);
        boolean empty = engine.units.table().units().isEmpty()
                && engine.catalog().list("migration").isEmpty();
        if (!empty && !namesSource(IN_PROGRESS) && !isComplete()) {
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    "deployment '" + settings.deployment()
                            + "' already holds other data; use another mqtt-dq.engine.name");
        }
    }

    private boolean namesSource(String key) {
        return Arrays.equals(engine.catalog().read(key).orElse(null), source);
    }

    /**
     * Whether this source has already been migrated completely. If so, nothing may be copied again, because instances
     * may have changed the logs since.
     */
    public boolean isComplete() {
        return namesSource(COMPLETE);
    }

    public Engine begin() {
        engine.catalog().write(IN_PROGRESS, source, Catalog.Durability.DURABLE);
        return engine;
    }

    /**
     * Assigns these bridges and queues to slots, and waits until the migration owns them. Placing them all at once
     * needs only one rebalance.
     */
    public void place(Collection<String> bridges, Collection<String> queueIds) {
        List<LogId> units = Stream.concat(
                        bridges.stream().map(KafkaBridgeLogs::root),
                        queueIds.stream().map(engine::queueLog))
                .toList();
        await(
                () -> {
                    units.forEach(unit -> engine.ownership().place(unit, false));
                    return units.stream().allMatch(unit -> engine.ownership().lease(unit) != null);
                },
                TIMEOUT,
                this::whyUnowned);
    }

    /**
     * Creates the same generations of partitions that the bridge has in the source store, and returns the new layout.
     */
    public BridgeLogs.Layout mirror(String bridge, BridgeLogs.Layout layout) {
        LogId root = KafkaBridgeLogs.root(bridge);
        Stream.concat(layout.earlier().stream(), Stream.of(layout.current()))
                .skip(engine.units.get(root).created())
                .forEach(generation -> engine.logs.addGeneration(root, generation.size(), false));
        return engine.bridgeLogs().layout(root);
    }

    public void complete() {
        engine.catalog().write(COMPLETE, source, Catalog.Durability.DURABLE);
        engine.catalog().delete(IN_PROGRESS);
    }

    private String whyUnowned() {
        return Objects.requireNonNullElse(
                engine.problem(), "timeout waiting for the slots; check that no instance is running");
    }

    private void await(BooleanSupplier condition, Duration timeout, Supplier<String> reason) {
        long deadline = nanoTime.getAsLong() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (nanoTime.getAsLong() - deadline > 0) {
                throw new StorageException(StorageException.Kind.IO, reason.get());
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    @Override
    public void close() {
        engine.close();
    }
}
