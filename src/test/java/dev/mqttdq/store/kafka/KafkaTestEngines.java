package dev.mqttdq.store.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.EngineSettings;
import dev.mqttdq.config.Secret;
import dev.mqttdq.config.ServerAddress;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.LogStore;
import dev.mqttdq.store.Ownership;
import dev.mqttdq.testkit.KafkaCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;

/** The Kafka engine without the service around it. */
public final class KafkaTestEngines {
    private static @Nullable KafkaEngine ofContract;

    private KafkaTestEngines() {}

    static EngineSettings settings(
            String deployment, String servers, int maxSlots, @Nullable String bundle, Map<String, Secret> properties) {
        return new EngineSettings(
                EngineSettings.Type.KAFKA,
                deployment,
                null,
                Duration.ofSeconds(6),
                maxSlots,
                new EngineSettings.Kafka(List.of(ServerAddress.parse(servers)), 1, bundle, properties));
    }

    static EngineSettings settings(String deployment) {
        return settings(deployment, KafkaCluster.shared().servers(), 1, null, Map.of());
    }

    static KafkaEngine start(EngineSettings settings, SslBundles bundles) {
        KafkaEngine engine = new KafkaEngine(
                settings,
                new Ownership.Member(UUID.randomUUID().toString(), new ServerAddress("unused.invalid", 1)),
                bundles,
                System::nanoTime,
                new SimpleMeterRegistry());
        engine.start();
        return engine;
    }

    static KafkaEngine connected(String deployment) {
        KafkaEngine engine = start(settings(deployment), new DefaultSslBundleRegistry());
        await().untilAsserted(() -> assertThat(engine.problem()).isNull());
        return engine;
    }

    static LogId owned(KafkaEngine engine, LogId unit) {
        await().until(() -> {
            engine.ownership().place(unit, false);
            return engine.ownership().lease(unit) != null;
        });
        return unit;
    }

    /** Logs in a real Kafka node. */
    public static synchronized LogStore onKafka() {
        if (ofContract == null) {
            ofContract = connected("contract");
        }
        KafkaEngine engine = ofContract;
        return (OpenOnly) (id, settings, owner) ->
                engine.logs().open(owned(engine, engine.queueLog(id.location())), settings, owner);
    }

    /** The same log format without a node, and with so small a cache that most reads decode entries. */
    public static LogStore inMemory() {
        Map<LogId, MemoryPartition> partitions = new ConcurrentHashMap<>();
        return (OpenOnly) (id, settings, owner) -> new KafkaLog(
                partitions.computeIfAbsent(id, any -> new MemoryPartition(Runnable::run)), new ExtentCache(1), owner);
    }

    private interface OpenOnly extends LogStore {
        @Override
        default boolean exists(LogId id) {
            throw new AssertionError("a partition only opens its log");
        }

        @Override
        default void delete(LogId id) {
            throw new AssertionError("a partition only opens its log");
        }
    }
}
