package dev.mqttdq.store.kafka;

import dev.mqttdq.config.EngineSettings;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.ServerAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/** Creates every Kafka client. Timeouts are short, so that a dead node delays work by seconds. Thread-safe. */
final class KafkaClients {
    /** Longer than a leader election with Kafka's default settings. */
    static final Duration WRITE_TIMEOUT = Duration.ofSeconds(20);

    private final EngineSettings settings;
    private final @Nullable Supplier<SslBundle> tls;

    KafkaClients(EngineSettings settings, SslBundles bundles) {
        this.settings = settings;
        String bundle = settings.kafka().sslBundle();
        if (bundle != null && !bundles.getBundleNames().contains(bundle)) {
            throw new InvalidConfigurationException(List.of(
                    new Problem("engine.kafka.ssl.bundle", bundle, "must name a bundle under spring.ssl.bundle")));
        }
        tls = bundle == null ? null : () -> bundles.getBundle(bundle);
    }

    Admin admin() {
        return Admin.create(properties(Map.of("default.api.timeout.ms", 10_000)));
    }

    /** Its {@code initTransactions} fences all earlier producers of the same name. */
    KafkaProducer<byte[], byte[]> transactionalProducer(String name) {
        return producer(Map.of(
                "transactional.id",
                settings.deployment() + "." + name,
                "transaction.timeout.ms",
                30_000,
                "delivery.timeout.ms",
                (int) WRITE_TIMEOUT.toMillis(),
                "max.block.ms",
                10_000,
                "buffer.memory",
                4 << 20,
                // The commit flushes, so lingering only merges a transaction's requests.
                "linger.ms",
                5));
    }

    KafkaProducer<byte[], byte[]> bestEffortProducer() {
        return producer(Map.of(
                "delivery.timeout.ms",
                (int) WRITE_TIMEOUT.toMillis(),
                "max.block.ms",
                1_000,
                "buffer.memory",
                2 << 20,
                "linger.ms",
                0));
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> own) {
        return new KafkaProducer<>(properties(own), new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Skips deleted records; a log notices them by its own gapless offsets. */
    KafkaConsumer<byte[], byte[]> reader(Duration maxFetchWait) {
        return consumer(Map.of(
                "fetch.max.wait.ms",
                (int) maxFetchWait.toMillis(),
                "max.partition.fetch.bytes",
                384 << 10,
                "receive.buffer.bytes",
                -1));
    }

    /** Uses the classic group protocol, because default brokers allow the newer one no session below 45 s. */
    KafkaConsumer<byte[], byte[]> groupMember() {
        return consumer(Map.of(
                "group.id",
                settings.deployment(),
                "group.protocol",
                "classic",
                "session.timeout.ms",
                (int) settings.takeoverAfter().toMillis(),
                "heartbeat.interval.ms",
                250,
                "max.poll.interval.ms",
                (int) Math.max(30_000, settings.takeoverAfter().toMillis()),
                "metadata.max.age.ms",
                1_000,
                "partition.assignment.strategy",
                CooperativeStickyAssignor.class.getName()));
    }

    private KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> own) {
        Map<String, Object> all = properties(own);
        all.putAll(Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false,
                "allow.auto.create.topics",
                false));
        return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private Map<String, Object> properties(Map<String, Object> own) {
        Map<String, String> configured = settings.kafka().clientProperties();
        Map<String, Object> all = new HashMap<>(Map.of(
                "bootstrap.servers",
                settings.kafka().bootstrapServers().stream()
                        .map(ServerAddress::written)
                        .toList(),
                "security.protocol",
                (configured.containsKey("sasl.mechanism") ? "SASL_" : "") + (tls == null ? "PLAINTEXT" : "SSL"),
                "request.timeout.ms",
                3_000,
                "socket.connection.setup.timeout.ms",
                1_000,
                "socket.connection.setup.timeout.max.ms",
                4_000,
                "retry.backoff.ms",
                20,
                "retry.backoff.max.ms",
                250,
                "enable.metrics.push",
                false,
                "metric.reporters",
                List.of()));
        if (tls != null) {
            all.put("ssl.engine.factory.class", BundleSslEngineFactory.class);
            all.put(BundleSslEngineFactory.BUNDLE, tls);
        }
        all.putAll(own);
        all.putAll(configured);
        return all;
    }
}
