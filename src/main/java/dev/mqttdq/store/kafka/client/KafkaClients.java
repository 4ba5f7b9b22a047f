package dev.mqttdq.store.kafka.client;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.ServerAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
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

/** Creates every Kafka client. Thread-safe. */
public final class KafkaClients {
    private static final String REPORTERS = "metric.reporters";

    public final Plugins plugins;
    public final Throttling throttling;

    private final EngineSettings settings;
    private final ClientTimeouts timeouts;
    private final @Nullable Supplier<SslBundle> tls;

    public KafkaClients(EngineSettings settings, SslBundles bundles, LongSupplier nanoTime) {
        this.settings = settings;
        timeouts = ClientTimeouts.of(settings.kafka().clientProperties());
        plugins = new Plugins(settings.kafka().pluginDir());
        throttling = new Throttling(nanoTime);
        String bundle = settings.kafka().sslBundle();
        if (bundle != null && !bundles.getBundleNames().contains(bundle)) {
            throw new InvalidConfigurationException(List.of(
                    new Problem("engine.kafka.ssl.bundle", bundle, "must name a bundle under spring.ssl.bundle")));
        }
        tls = bundle == null ? null : () -> bundles.getBundle(bundle);
    }

    Admin admin() {
        return plugins.call(() -> Admin.create(properties(Map.of("default.api.timeout.ms", timeouts.admin()))));
    }

    /** The producer's {@code initTransactions} fences all earlier producers of the same name. */
    public KafkaProducer<byte[], byte[]> transactionalProducer(String name) {
        return producer(Map.of(
                "transactional.id",
                settings.deployment() + "." + name,
                "transaction.timeout.ms",
                timeouts.transaction(),
                "delivery.timeout.ms",
                timeouts.delivery(),
                "max.block.ms",
                timeouts.block(),
                "buffer.memory",
                4 << 20,
                "linger.ms",
                EngineSettings.Kafka.LINGER_MS));
    }

    /** How long a transactional producer tries to send a record. */
    public Duration deliveryTimeout() {
        return Duration.ofMillis(timeouts.delivery());
    }

    public KafkaProducer<byte[], byte[]> bestEffortProducer() {
        return producer(Map.of(
                "delivery.timeout.ms",
                timeouts.delivery(),
                "max.block.ms",
                timeouts.request(),
                "buffer.memory",
                2 << 20,
                "linger.ms",
                0));
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> own) {
        return plugins.call(
                () -> new KafkaProducer<>(properties(own), new ByteArraySerializer(), new ByteArraySerializer()));
    }

    public KafkaConsumer<byte[], byte[]> follower(Duration maxFetchWait) {
        return consumer(Map.of(
                "fetch.max.wait.ms",
                (int) maxFetchWait.toMillis(),
                "max.partition.fetch.bytes",
                384 << 10,
                "receive.buffer.bytes",
                -1));
    }

    /**
     * A consumer that reads logs. It silently skips records that were deleted; the log detects that from the gap in its
     * own message offsets.
     */
    public KafkaConsumer<byte[], byte[]> reader(int fetchBytes) {
        return consumer(Map.of(
                "fetch.max.wait.ms",
                5,
                "max.partition.fetch.bytes",
                fetchBytes,
                // Return one record per poll. A poll that empties the consumer's buffer prefetches the following
                // records, which the next seek would discard.
                "max.poll.records",
                1,
                "receive.buffer.bytes",
                -1));
    }

    /**
     * The consumer that joins the group. It uses the classic group protocol, because with the newer one, brokers by
     * default allow no session timeout below 45 s.
     */
    public KafkaConsumer<byte[], byte[]> groupMember() {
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
        return plugins.call(() -> new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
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
                timeouts.request(),
                "socket.connection.setup.timeout.ms",
                1_000,
                "socket.connection.setup.timeout.max.ms",
                timeouts.maxConnectionSetup(),
                "retry.backoff.ms",
                20,
                "retry.backoff.max.ms",
                timeouts.maxRetryBackoff(),
                "enable.metrics.push",
                false,
                // A short window makes the end of throttling show in the metrics soon.
                "metrics.sample.window.ms",
                2_000,
                Throttling.PROPERTY,
                throttling));
        if (tls != null) {
            all.put("ssl.engine.factory.class", BundleSslEngineFactory.class);
            all.put(BundleSslEngineFactory.BUNDLE, tls);
        }
        all.putAll(own);
        all.putAll(configured);
        String reporters = configured.getOrDefault(REPORTERS, "").strip();
        all.put(REPORTERS, Throttling.Reporter.class.getName() + (reporters.isEmpty() ? "" : "," + reporters));
        return all;
    }
}
