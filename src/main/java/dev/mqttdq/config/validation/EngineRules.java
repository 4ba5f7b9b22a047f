package dev.mqttdq.config.validation;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.EngineSettings;
import dev.mqttdq.config.binding.Findings;
import java.util.Locale;
import java.util.Set;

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

    private EngineRules() {}

    static void check(Configuration configuration, Findings findings) {
        EngineSettings.Kafka kafka = configuration.engine().kafka();
        if (!configuration.engine().isShared()) {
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
                .forEach(key -> findings.refuse(
                        "engine.kafka.properties." + key, "must not be set: the engine depends on its own value"));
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
}
