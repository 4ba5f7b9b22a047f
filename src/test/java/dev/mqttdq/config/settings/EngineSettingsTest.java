package dev.mqttdq.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.testkit.DefaultSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EngineSettingsTest {
    private static final String PROPERTIES = "mqtt-dq.engine.kafka.properties.";
    private static final String JAAS = "Module required username=\"dq\" password=\"hidden,${x}\";";

    private static ConfigurationSources kafka() {
        return ConfigurationSources.valid("", "")
                .property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.kafka.bootstrap_servers", "a:9092, b:9093")
                .property("mqtt-dq.cluster.secret", "shared");
    }

    @Test
    void defaultsToDisk() {
        assertThat(ConfigurationSources.hocon("").load().engine()).isEqualTo(DefaultSettings.ENGINE);
    }

    @Test
    void propertyNamesKeepTheirDots() {
        EngineSettings.Kafka kafka = kafka().property(PROPERTIES + "sasl.jaas.config", JAAS)
                .property(PROPERTIES + "request.timeout.ms", "5000")
                .load()
                .engine()
                .kafka();

        assertThat(kafka.bootstrapServers())
                .containsExactly(new ServerAddress("a", 9092), new ServerAddress("b", 9093));
        assertThat(kafka.clientProperties()).isEqualTo(Map.of("sasl.jaas.config", JAAS, "request.timeout.ms", "5000"));
    }

    @Test
    void variablesOverrideProperties() {
        EngineSettings engine = kafka().property(PROPERTIES + "sasl.jaas.config", "other")
                .variable("MQTT_DQ_ENGINE_KAFKA_PROPERTIES_SASL_JAAS_CONFIG", JAAS)
                .variable("MQTT_DQ_ENGINE_KAFKA_TOPIC_SETTINGS_MIN_INSYNC_REPLICAS", "3")
                .variable("MQTT_DQ_ENGINE_ADDRESS", "fd00::7:8080")
                .variable("MQTT_DQ_ENGINE_TAKEOVER_AFTER", "9s")
                .load()
                .engine();

        assertThat(engine.kafka().clientProperties()).isEqualTo(Map.of("sasl.jaas.config", JAAS));
        assertThat(engine.kafka().topicOverrides()).isEqualTo(Map.of("min.insync.replicas", "3"));
        assertThat(engine.address()).isEqualTo("fd00::7:8080");
        assertThat(engine.takeoverAfter()).hasSeconds(9);
    }

    @Test
    void propertyValuesAreMasked() {
        Configuration configuration =
                kafka().property(PROPERTIES + "sasl.jaas.config", JAAS).load();

        assertThat(configuration.toString()).contains("sasl.jaas.config").doesNotContain("hidden");
        assertThat(EffectiveConfiguration.of(configuration).toString()).doesNotContain("hidden");
        assertThat(EffectiveConfiguration.all(configuration, Map.of()).toString())
                .doesNotContain("hidden");
        assertThat(kafka().property(PROPERTIES + "acks", JAAS).problems().toString())
                .contains("acks")
                .doesNotContain("hidden");
    }

    @ParameterizedTest
    @CsvSource({
        "engine.address, host",
        "engine.kafka.bootstrap_servers, ''",
        "cluster.secret, ''",
        "cluster.enabled, true",
        "engine.name, a.b",
        "engine.takeover_after, 1s",
        "engine.max_slots, 0",
        "engine.kafka.replication_factor, 0",
        "engine.kafka.properties.request.timeout.ms, 30s",
        "engine.kafka.properties.delivery.timeout.ms, 5",
        "engine.kafka.properties.default.api.timeout.ms, 0",
        "engine.kafka.properties.heartbeat.interval.ms, 6000",
        "engine.kafka.topic_settings.retention.ms, 604800000",
        "engine.kafka.topic_settings.retention.bytes, default",
        "engine.kafka.topic_settings.cleanup.policy, compact",
        "engine.kafka.topic_settings.flush.messages, 1000",
        "engine.kafka.topic_settings.unclean.leader.election.enable, true",
        "engine.kafka.topic_settings.min.insync.replicas, 1",
        "engine.kafka.topic_settings.min.insync.replicas, 4",
        "engine.kafka.topic_settings.max.message.bytes, 1000",
        "engine.kafka.properties.security.protocol, SASL_PLAINTEXT"
    })
    void refusalNamesTheSetting(String key, String value) {
        assertThat(kafka().property("mqtt-dq.engine.kafka.ssl.bundle", "kafka")
                        .property("mqtt-dq." + key, value)
                        .problems())
                .extracting(Problem::key)
                .containsExactly(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"acks", "transactional.id", "isolation.level", "compression.type", "group_id"})
    void refusesPropertiesThatGuaranteesDependOn(String name) {
        assertThat(kafka().property(PROPERTIES + name, "1").problems())
                .extracting(Problem::key)
                .containsExactly("engine.kafka.properties." + name.replace('_', '.'));
    }

    @Test
    void refusesStatusMessagesUnderOneClientId() {
        assertThat(kafka().property("mqtt-dq.remotes.r.clientid", "site")
                        .property("mqtt-dq.notify.at", "r")
                        .problems())
                .extracting(Problem::key)
                .contains("notify.at");
    }

    @ParameterizedTest
    @CsvSource({"type, disk, has no effect", "kafka.replication_factor, 2, is below 3"})
    void warnsOfMissingReplication(String key, String value, String warning) {
        assertThat(kafka().load().notices().toString()).doesNotContain(warning);
        assertThat(kafka().property("mqtt-dq.engine." + key, value)
                        .load()
                        .notices()
                        .toString())
                .contains(warning);
    }
}
