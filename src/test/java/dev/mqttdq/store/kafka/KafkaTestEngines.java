package dev.mqttdq.store.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.log.ExtentCache;
import dev.mqttdq.store.kafka.log.KafkaLog;
import dev.mqttdq.store.kafka.log.MemoryPartition;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.KafkaCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;

/** The Kafka engine without the service around it. */
public final class KafkaTestEngines {
    private static @Nullable KafkaEngine ofContract;

    private KafkaTestEngines() {}

    /** @param properties as {@code key=value}, below {@code mqtt-dq.engine} */
    public static EngineSettings settings(String deployment, String servers, String... properties) {
        ConfigurationSources sources = ConfigurationSources.hocon("")
                .property("mqtt-dq.cluster.secret", "shared")
                .property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.name", deployment)
                .property("mqtt-dq.engine.max_slots", "1")
                .property("mqtt-dq.engine.kafka.bootstrap_servers", servers)
                .property("mqtt-dq.engine.kafka.replication_factor", "1");
        for (String property : properties) {
            String[] parts = property.split("=", 2);
            sources.property("mqtt-dq.engine." + parts[0], parts[1]);
        }
        return sources.load().engine();
    }

    static KafkaClients clients(KafkaCluster kafka, String deployment) {
        return new KafkaClients(
                settings(deployment, kafka.servers()), new DefaultSslBundleRegistry(), System::nanoTime);
    }

    static KafkaEngine connected(KafkaCluster kafka, String deployment, String... properties) {
        KafkaEngine engine = new KafkaEngine(
                settings(deployment, kafka.servers(), properties),
                new Ownership.Member(UUID.randomUUID().toString(), new ServerAddress("unused.invalid", 1)),
                new DefaultSslBundleRegistry(),
                System::nanoTime,
                new SimpleMeterRegistry());
        engine.start();
        await().untilAsserted(() -> assertThat(engine.problem()).isNull());
        return engine;
    }

    static PartitionQueue open(KafkaEngine engine, LogId unit, QueueCounters counters) {
        return StoreFutures.await(new PartitionQueues(engine.logs(), InstantSource.system(), System::nanoTime)
                .begin(unit, new PartitionId("q", 0), PartitionSettings.UNLIMITED, counters));
    }

    static CompletableFuture<Void> append(PartitionQueue queue, int bytes) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        queue.append(QueueFixture.message(new byte[bytes]), AppendListener.of(stored));
        return stored.orTimeout(3, TimeUnit.MINUTES);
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
            ofContract = connected(
                    KafkaCluster.shared(), "contract-" + ProcessHandle.current().pid());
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
