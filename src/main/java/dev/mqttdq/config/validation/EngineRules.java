package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.EngineSettings;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates a configuration for the Kafka engine. */
final class EngineRules {
    private static final Set<String> FIXED_PROPERTIES = Set.of(
            "acks",
            "allow.auto.create.topics",
            "auto.offset.reset",
            "bootstrap.servers",
            "check.crcs",
            "compression.type",
            "enable.auto.commit",
            "enable.idempotence",
            "group.id",
            "group.instance.id",
            "group.protocol",
            "interceptor.classes",
            "isolation.level",
            "max.poll.interval.ms",
            "max.request.size",
            "partition.assignment.strategy",
            "retries",
            "session.timeout.ms",
            "transactional.id");

    /** The Kafka client timeouts that the engine uses in its own calculations, and that must therefore be numbers. */
    private static final Set<String> TIMEOUTS = Set.of(
            "default.api.timeout.ms",
            "delivery.timeout.ms",
            "heartbeat.interval.ms",
            "linger.ms",
            "request.timeout.ms",
            "retry.backoff.ms",
            "socket.connection.setup.timeout.ms",
            "transaction.timeout.ms");

    private static final String PROPERTIES = "engine.kafka.properties.";

    private EngineRules() {}

    static void check(Configuration configuration, ValidationReport findings) {
        EngineSettings.Kafka kafka = configuration.engine().kafka();
        if (!configuration.engine().isKafka()) {
            if (!kafka.bootstrapServers().isEmpty()) {
                findings.warn(
                        "engine.kafka.bootstrap_servers has no effect: messages are stored on disk unless engine.type is kafka");
            }
            return;
        }
        if (kafka.bootstrapServers().isEmpty() && !findings.concern("engine.kafka.bootstrap_servers")) {
            findings.refuse("engine.kafka.bootstrap_servers", "is required if engine.type is kafka");
        }
        if (configuration.cluster().secret().isEmpty()) {
            findings.refuse(
                    "cluster.secret",
                    "is required if engine.type is kafka: instances authenticate to each other with it");
        }
        if (configuration.cluster().enabled()) {
            findings.refuse(
                    "cluster.enabled",
                    true,
                    "must be false if engine.type is kafka, which uses no shared subscriptions");
        }
        kafka.clientProperties().keySet().stream()
                .filter(FIXED_PROPERTIES::contains)
                .forEach(key ->
                        findings.refuse(PROPERTIES + key, "must not be set: the engine depends on its own value"));
        checkTimeouts(configuration.engine(), findings);
        kafka.topicOverrides().forEach((key, value) -> {
            String rule = brokenTopicRule(kafka, key, value);
            if (rule != null) {
                findings.refuse("engine.kafka.topic_settings." + key, value, rule);
            }
        });
        if (kafka.sslBundle() != null
                && !kafka.clientProperties()
                        .getOrDefault("security.protocol", "SSL")
                        .toUpperCase(Locale.ROOT)
                        .endsWith("SSL")) {
            findings.refuse(
                    "engine.kafka.properties.security.protocol",
                    "must be SSL or SASL_SSL if engine.kafka.ssl.bundle is set");
        }
        if (kafka.replicationFactor() < 3) {
            findings.warn(
                    "engine.kafka.replication_factor is below 3: the failure of one Kafka node stops the service or loses messages");
        }
        for (String name : configuration.notifying().at()) {
            BrokerSettings broker = configuration.broker(name);
            if (broker != null && broker.link().clientid() != null) {
                findings.refuse(
                        "notify.at",
                        name,
                        "must not name a broker with an exact clientid if engine.type is kafka: the instances would disconnect each other");
            }
        }
    }

    /**
     * Checks that the configured Kafka timeouts are numbers and fit together. Those that are not set cannot conflict,
     * because the engine derives them.
     */
    private static void checkTimeouts(EngineSettings engine, ValidationReport findings) {
        Map<String, Long> millis = new HashMap<>();
        engine.kafka().clientProperties().forEach((key, value) -> {
            if (TIMEOUTS.contains(key) && isBetween(value.strip(), 0, Integer.MAX_VALUE)) {
                millis.put(key, Long.valueOf(value.strip()));
            } else if (TIMEOUTS.contains(key)) {
                findings.refuse(PROPERTIES + key, "must be a number of milliseconds");
            }
        });
        long request = millis.getOrDefault("request.timeout.ms", 1L);
        if (millis.getOrDefault("delivery.timeout.ms", Long.MAX_VALUE)
                < request + millis.getOrDefault("linger.ms", (long) EngineSettings.Kafka.LINGER_MS)) {
            findings.refuse(PROPERTIES + "delivery.timeout.ms", "must be at least request.timeout.ms plus linger.ms");
        }
        if (millis.getOrDefault("default.api.timeout.ms", Long.MAX_VALUE) < request) {
            findings.refuse(PROPERTIES + "default.api.timeout.ms", "must be at least request.timeout.ms");
        }
        if (millis.getOrDefault("heartbeat.interval.ms", -1L)
                >= engine.takeoverAfter().toMillis()) {
            findings.refuse(PROPERTIES + "heartbeat.interval.ms", "must be less than engine.takeover_after");
        }
    }

    private static @Nullable String brokenTopicRule(EngineSettings.Kafka kafka, String key, String value) {
        boolean leftToCluster = value.equals(EngineSettings.Kafka.CLUSTER_DEFAULT);
        return switch (key) {
            case "cleanup.policy", "retention.ms", "retention.bytes" ->
                "must not be set: Kafka would delete queued messages";
            case "compression.type", "flush.messages", "unclean.leader.election.enable" ->
                leftToCluster ? null : "must be default or not set: the engine depends on its own value";
            case "min.insync.replicas" ->
                leftToCluster || isBetween(value, kafka.minInSync(), kafka.replicationFactor())
                        ? null
                        : "must be default or from " + kafka.minInSync() + " to engine.kafka.replication_factor";
            case "max.message.bytes" ->
                leftToCluster || isBetween(value, EngineSettings.Kafka.MIN_MESSAGE_BYTES, Integer.MAX_VALUE)
                        ? null
                        : "must be default or at least " + EngineSettings.Kafka.MIN_MESSAGE_BYTES;
            default -> value.isEmpty() ? "must be a value, or default to leave it to the cluster" : null;
        };
    }

    private static boolean isBetween(String value, long least, long most) {
        return value.matches("[0-9]{1,10}") && Long.parseLong(value) >= least && Long.parseLong(value) <= most;
    }
}
