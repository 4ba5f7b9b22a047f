package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.Secret;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ReferenceConfigurationTest {

    @Test
    void acceptsTheReferenceExampleUnchanged() {
        Configuration configuration =
                ConfigurationSources.resource("reference.hocon").configuration();

        String sitePrefix = configuration.remotes().get("cloud").clientidPrefix();
        assertThat(sitePrefix).matches("dq-[0-9a-f]{8}-");
        BrokerSettings cloud = TestSettings.of(
                BrokerSettings.class,
                Map.of(
                        "name",
                        "cloud",
                        "clientidPrefix",
                        sitePrefix,
                        "broker",
                        new ServerAddress("cloud-broker.example.com", 8883),
                        "username",
                        "bridge_user",
                        "password",
                        new Secret("secret"),
                        "ssl",
                        new SslSettings(
                                true, SslSettings.Verify.VERIFY_NONE, null, null, null, null, null, null, null)));
        assertThat(configuration.remotes()).containsOnlyKeys("cloud").containsValue(cloud);
        assertThat(configuration.bridges()).containsOnlyKeys("to-cloud");
        assertThat(configuration.bridges().values())
                .extracting(BridgeSettings::remote)
                .containsExactly(cloud);
        assertThat(EffectiveConfiguration.bridge(
                        configuration,
                        Objects.requireNonNull(configuration.bridges().get("to-cloud"))))
                .containsAllEntriesOf(Map.ofEntries(
                        Map.entry("enable", true),
                        Map.entry("proto_ver", "v4"),
                        Map.entry("clientid_prefix", sitePrefix + "to-cloud-"),
                        Map.entry("keepalive_s", 60L),
                        Map.entry("pool_size", 4),
                        Map.entry("buffer_pool_size", 4),
                        Map.entry("filter_topic", "devices/#"),
                        Map.entry("remote_topic", "fwd/${topic}"),
                        Map.entry("enqueue_timeout_ms", 5_000L),
                        Map.entry("max_inflight", "auto"),
                        Map.entry("remote_qos", "${qos}"),
                        Map.entry("remote_retain", "${retain}"),
                        Map.entry("max_publish_retries", -1),
                        Map.entry("ack_timeout_s", 30L),
                        Map.entry("max_publish_rate", "auto"),
                        Map.entry("max_hops", 0),
                        Map.entry(
                                "queue",
                                Map.of(
                                        "base_dir",
                                        Path.of("data/emqx_bridge_mqtt_dq")
                                                .toAbsolutePath()
                                                .toString(),
                                        "seg_bytes",
                                        "100MB",
                                        "max_total_bytes",
                                        "1GB",
                                        "dead_letter_bytes",
                                        "auto",
                                        "keep",
                                        "all",
                                        "max_age",
                                        0L,
                                        "store_qos0",
                                        true,
                                        "sync",
                                        "always"))));
    }

    @Test
    void yamlIsEquivalent() {
        assertThat(ConfigurationSources.resource("reference.yaml").configuration())
                .isEqualTo(ConfigurationSources.resource("reference.hocon").configuration());
    }

    @Test
    void propertiesAreEquivalent() {
        assertThat(ConfigurationSources.properties("reference.properties").configuration())
                .isEqualTo(ConfigurationSources.resource("reference.hocon").configuration());
    }

    @Test
    void variablesNamedLikePlaceholdersChangeNothing() {
        for (String source : new String[] {"reference.hocon", "reference.yaml", "reference.properties"}) {
            ConfigurationSources sources = source.endsWith("properties")
                    ? ConfigurationSources.properties(source)
                    : ConfigurationSources.resource(source);
            sources.variable("TOPIC", "x")
                    .variable("topic", "x")
                    .variable("QOS", "0")
                    .variable("qos", "0")
                    .variable("RETAIN", "true")
                    .variable("retain", "true")
                    .property("topic", "x")
                    .property("qos", "0")
                    .property("retain", "true");

            assertThat(sources.configuration())
                    .as(source)
                    .isEqualTo(ConfigurationSources.resource("reference.hocon").configuration());
        }
    }

    @Test
    void formatAndOrderAndWrittenDefaultsMakeNoDifference() {
        ConfigurationSources terse = ConfigurationSources.hocon("""
                remotes.cloud { ssl { enable = true, verify = verify_none }, password = secret, username = bridge_user
                  server = cloud-broker.example.com }
                bridges.to-cloud { remote_topic = "fwd/${topic}", filter_topic = "devices/#", remote = cloud, proto_ver = v4 }
                bridges.to-cloud.queue.max_total_bytes = 1024MB
                """);

        assertThat(terse.configuration())
                .usingRecursiveComparison()
                .ignoringFields("implied")
                .isEqualTo(ConfigurationSources.resource("reference.hocon").configuration());
    }
}
