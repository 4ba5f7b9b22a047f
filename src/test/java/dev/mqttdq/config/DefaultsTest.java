package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.value.ProtocolVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

class DefaultsTest {

    private static final String FILE = """
            remotes.cloud { server = "cloud:8883", ssl.enable = true, keepalive_s = 300 }
            bridges.up { remote = cloud, filter_topic = "a/#" }
            queues.declare.jobs.topic_filter = "jobs/#"
            """;
    private static final String EXPLICIT = """
            bridges.up { proto_ver = v5, max_inflight = 32, keepalive_s = 60, clientid_prefix = p }
            remotes.cloud { ssl.verify = verify_none, watch_drops = true }
            bridges.up.connect_on_demand = false
            queues.declare.jobs.is_lastvalue = true
            queues.auto_create { regular = false, lastvalue = true }
            """;

    @TempDir
    private Path directory;

    private ConfigurationLoader loader(String site) {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource(
                        "test",
                        Map.of("mqtt-dq.data-dir", directory.resolve(site).toString())));
        return ConfigurationLoader.ofService(environment, name -> null);
    }

    private Configuration load(String site, String text) {
        return loader(site).load(ConfigFileFormats.parse("bridges.conf", text));
    }

    private static BridgeSettings up(Configuration configuration) {
        return Objects.requireNonNull(configuration.bridges().get("up"));
    }

    @Test
    void theDefaultsAreTheSafeValues() {
        Configuration configuration = load("a", FILE);
        BridgeSettings up = up(configuration);

        assertThat(up.protoVer()).isEqualTo(ProtocolVersion.V5);
        assertThat(up.allowsVersionFallback()).isTrue();
        assertThat(up.hasAutoWindow()).isTrue();
        assertThat(up.connectOnDemand()).isTrue();
        assertThat(up.keepalive()).isEqualTo(Duration.ofMinutes(5));
        assertThat(up.remote().ssl().verify()).isEqualTo(SslSettings.Verify.VERIFY_PEER);
        assertThat(up.remote().watchDrops()).isFalse();
        assertThat(up.remoteTopic("a/1")).isEqualTo("a/1");
        assertThat(configuration.local().sessionExpiry()).isEqualTo(Duration.ofDays(14));
        assertThat(configuration.local().watchDrops()).isTrue();
        assertThat(configuration.queues().declared().values()).noneMatch(MessageQueueSettings::lastValue);
        assertThat(configuration.queues().untyped()).containsExactly("jobs");
        assertThat(configuration.queues().options().autoCreate().regular()).isNotNull();
        assertThat(configuration.notices()).isEmpty();
        assertThat(configuration.notes()).isEmpty();
    }

    @Test
    void clientIdsDifferBetweenSitesAndSurviveARestart() {
        String prefix = up(load("a", FILE)).clientidPrefix();

        assertThat(prefix).matches("dq-[0-9a-f]{8}-up-");
        assertThat(up(load("a", FILE)).clientidPrefix()).isEqualTo(prefix);
        assertThat(up(load("b", FILE)).clientidPrefix()).isNotEqualTo(prefix);
    }

    @Test
    void explicitSettingsWin() {
        Configuration configuration = load("a", FILE + EXPLICIT);
        BridgeSettings up = up(configuration);

        assertThat(up.allowsVersionFallback()).isFalse();
        assertThat(up.maxInflight()).isEqualTo(32);
        assertThat(up.keepalive()).isEqualTo(Duration.ofMinutes(1));
        assertThat(up.clientidPrefix()).isEqualTo("p");
        assertThat(up.connectOnDemand()).isFalse();
        assertThat(up.remote().ssl().verify()).isEqualTo(SslSettings.Verify.VERIFY_NONE);
        assertThat(up.remote().watchDrops()).isTrue();
        assertThat(configuration.queues().untyped()).isEmpty();
    }

    @Test
    void siteIdOpensInEveryFormatAndANewerOneStaysUntouched() throws IOException {
        Path file = directory.resolve("a/site-id");
        load("a", FILE);
        assertThat(file).content().matches("#version=1\n[0-9a-f]{8}\n");

        for (String fixture : List.of("format-4", "format-5")) {
            Files.copy(Path.of("src/test/upgrade/site-id", fixture), file, StandardCopyOption.REPLACE_EXISTING);
            assertThat(up(load("a", FILE)).clientidPrefix()).as(fixture).contains("0a1b2c3d");
        }

        Files.writeString(file, "#version=2\nother\n");
        assertThatThrownBy(() -> load("a", FILE)).hasMessageContaining("newer version");
        assertThat(file).content().contains("other");
    }

    @Test
    void shownConfigurationMeansTheSameAndHoldsNoSiteId() {
        for (String text : new String[] {FILE, FILE + EXPLICIT}) {
            Configuration configuration = load("a", text);
            Map<String, Object> shown = EffectiveConfiguration.of(configuration);

            assertThat(loader("a").load(shown).bridges()).isEqualTo(configuration.bridges());
            assertThat(shown.toString()).doesNotContainPattern("dq-[0-9a-f]{8}");
        }
    }

    @Test
    void loopPreventionAndSharedConnectionsRuleOutTheFallback() {
        assertThat(up(load("a", FILE + "bridges.up.site = a")).allowsVersionFallback())
                .isFalse();
        assertThat(up(load("a", FILE + "bridges.up.max_hops = 2")).allowsVersionFallback())
                .isFalse();
        assertThatThrownBy(() -> load("a", FILE + "bridges.up.proto_fallback = true, remotes.cloud.connections = 1"))
                .hasMessageContaining("bridges.up.proto_fallback");
    }

    @Test
    void defaultsNeverConflictWithExplicitSettings() {
        for (String fixed : new String[] {
            "bridges.up.remote_session = persistent", "remotes.cloud.connections = 2", "remotes.cloud.clientid = device"
        }) {
            assertThat(up(load("a", FILE + fixed)).connectOnDemand()).as(fixed).isFalse();
        }
        assertThat(up(load("a", FILE + "remotes.cloud.proto_ver = v4")).protoVer())
                .isEqualTo(ProtocolVersion.V4);
        assertThat(up(load("a", FILE + "remotes.cloud.proto_ver = v5")).allowsVersionFallback())
                .isFalse();
        assertThat(up(load("a", FILE + "remotes.cloud.clientid_prefix = s1-")).clientidPrefix())
                .isEqualTo("s1-up-");
    }

    @Test
    void theLineDefaultsHasNoEffectAndRefusesAnotherValue() {
        assertThat(load("a", "defaults = v2\n" + FILE)).isEqualTo(load("a", FILE));
        assertThatThrownBy(() -> load("a", "defaults = v1\n" + FILE)).hasMessageContaining("defaults: must be removed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                          | 1 | 1
            pool_size = 1               | 1 | 1
            unbatch = false             | 1 | 1
            pool_size = 2               | 2 | 4
            buffer_pool_size = 8        | 4 | 8
            unbatch = true              | 4 | 4
            queue.max_total_bytes = 1GB | 1 | 1
            """)
    void commandsKeepTheirOrderAcrossTopics(String more, int connections, int partitions) {
        Configuration configuration = load(
                "a", FILE + "bridges.down { source = cloud, remote = local, filter_topic = \"cmd/#\"\n" + more + " }");
        BridgeSettings down = configuration.bridges().get("down");

        assertThat(down.poolSize()).isEqualTo(connections);
        assertThat(down.bufferPoolSize()).isEqualTo(partitions);
        assertThat(up(configuration).bufferPoolSize()).isEqualTo(4);
    }

    @Test
    void aClusterHasTheCommonPrefixAndAShortSession() {
        Configuration configuration = ConfigurationSources.hocon(FILE)
                .property("mqtt-dq.data-dir", directory.toString())
                .property("mqtt-dq.cluster.enabled", true)
                .property("mqtt-dq.cluster.secret", "s")
                .load();

        assertThat(configuration.local().clientidPrefix()).isEqualTo("mqtt-dq-");
        assertThat(configuration.local().sessionExpiry()).isEqualTo(Duration.ofDays(1));
    }
}
