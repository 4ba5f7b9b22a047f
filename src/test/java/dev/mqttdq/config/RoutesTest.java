package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.TopicFilters;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What bridges say of where messages come from, and which. */
class RoutesTest {

    private static final String BOTH_WAYS = """
            local { server = "broker:1883" }
            remotes { cloud { server = "cloud.example.com", clientid_prefix = "site7-", receive_maximum = 20 } }
            bridges {
              up { remote = cloud, filter_topic = ["devices/#", "alarms,urgent/+"], exclude_topic = "devices/+/debug"
                   remote_topic = "site7/${topic}" }
              down { source = cloud, remote = local, filter_topic = "site7/cmd/#", strip_prefix = "site7/"
                     remote_topic = "${topic}" }
            }
            """;

    @Test
    void readsBothDirections() {
        Configuration configuration = ConfigurationSources.hocon(BOTH_WAYS).configuration();
        BridgeSettings up = bridge(configuration, "up");
        BridgeSettings down = bridge(configuration, "down");

        assertThat(up.source()).isEqualTo(configuration.local());
        assertThat(up.filterTopic()).isEqualTo(TopicFilters.of("devices/#", "alarms,urgent/+"));
        assertThat(up.excluded().matches("devices/1/debug")).isTrue();
        assertThat(down.source()).isEqualTo(configuration.remotes().get("cloud"));
        assertThat(down.source().receiveMaximum()).isEqualTo(20);
        assertThat(down.source().subscribeQos()).isEqualTo(configuration.local().subscribeQos());
        assertThat(down.remote().server()).isEqualTo("broker:1883");
        assertThat(down.remoteTopic("site7/cmd/1")).isEqualTo("cmd/1");
    }

    @Test
    void aListMayComeFromProperties() {
        assertThat(ConfigurationSources.hocon(BOTH_WAYS)
                        .property("mqtt-dq.bridges.up.filter-topic[0]", "devices/#")
                        .property("mqtt-dq.bridges.up.filter-topic[1]", "b")
                        .configuration()
                        .bridges()
                        .get("up"))
                .extracting(BridgeSettings::filterTopic)
                .isEqualTo(TopicFilters.of("devices/#", "b"));
    }

    @Test
    void unusedSettingsAreNotShown() {
        Configuration before = ConfigurationSources.valid("", "").configuration();
        Configuration now = ConfigurationSources.hocon(BOTH_WAYS).configuration();

        assertThat(EffectiveConfiguration.bridge(before, bridge(before, "b")))
                .doesNotContainKeys("source", "exclude_topic", "strip_prefix")
                .containsEntry("filter_topic", "a/#");
        assertThat(EffectiveConfiguration.broker(before, bridge(before, "b").remote()))
                .doesNotContainKeys("proto_ver", "session_expiry_s", "subscribe_qos");
        assertThat(EffectiveConfiguration.bridge(now, bridge(now, "down")))
                .containsEntry("source", "cloud")
                .containsEntry("remote", "local")
                .containsEntry("strip_prefix", "site7/");
        assertThat(EffectiveConfiguration.broker(now, bridge(now, "down").source()))
                .containsEntry("clientid_prefix", "site7-")
                .containsEntry("receive_maximum", 20);
    }

    @Test
    void shownConfigurationRoundTrips() {
        Configuration configuration = ConfigurationSources.hocon(BOTH_WAYS).configuration();
        ConfigurationLoader loader = ConfigurationSources.hocon("").loader();

        Configuration again = loader.load(EffectiveConfiguration.of(configuration));

        assertThat(again.bridges().get("up"))
                .extracting(BridgeSettings::filterTopic, BridgeSettings::excluded)
                .containsExactly(
                        bridge(configuration, "up").filterTopic(),
                        bridge(configuration, "up").excluded());
        assertThat(bridge(again, "down").source())
                .isEqualTo(bridge(configuration, "down").source());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "source = nowhere | bridges.b",
                "source = r | bridges.b.remote",
                "remote = local | bridges.b.remote",
                "filter_topic = [] | bridges.b.filter_topic",
                "filter_topic = [\"a\", \"b#\"] | bridges.b.filter_topic",
                "filter_topic = [\"a\", 7] | bridges.b.filter_topic",
                "exclude_topic = \"a+\" | bridges.b.exclude_topic",
                "strip_prefix = \"a\" | bridges.b.strip_prefix",
                "strip_prefix = \"x/\" | bridges.b.strip_prefix",
            })
    void rejectsInvalidRoutes(String field, String key) {
        assertThat(ConfigurationSources.valid(field, "").problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.key()).isEqualTo(key));
    }

    @Test
    void aRemoteNamedLocalIsRefused() {
        assertThat(ConfigurationSources.hocon("remotes.local.server = h").problems())
                .singleElement()
                .asString()
                .startsWith("remotes.local: must have another name");
    }

    @Test
    void clusterModeRejectsOverlappingFilters() {
        ConfigurationSources overlapping = ConfigurationSources.valid("filter_topic = [\"a/+/c\", \"a/b/+\"]", "");
        assertThat(overlapping.problems()).isEmpty();

        assertThat(overlapping
                        .property("mqtt-dq.cluster.enabled", true)
                        .property("mqtt-dq.cluster.secret", "s")
                        .problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.toString()).contains("a/+/c and a/b/+"));
    }

    /** Bridges between here (L) and there (R): source, filters, what is excluded, prefix, template. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "L # - - ${topic}, R # - - ${topic}",
                "L # - - ${topic}, R cmd/# - - ${topic}",
                "L # - - up/${topic}, R up/# - up/ ${topic}",
                "L # - - up/${topic}, R # - - down/${topic}",
                "L a/# - - x/${topic}, R x/a/+ - x/ ${topic}",
                "L a/# - - ${topic}/s, R a/+/s - - a/x",
                "L a - - b, R b - - c, L c - - d, R d - - a",
            })
    void bridgesThatFormALoopAreRejected(String bridges) {
        ConfigurationSources sources = ConfigurationSources.hocon(between(bridges, ""));

        assertThat(sources.problems())
                .hasSize(1)
                .allSatisfy(problem -> assertThat(problem.toString())
                        .contains("circulate through", "'b0'", "'b1'", "exclude_topic", "max_hops"));
        assertThat(ConfigurationSources.hocon(between(bridges, "max_hops = 1")).problems())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "L # cmd/# - ${topic}, R cmd/# - - ${topic}",
                "L # cmd/# - ${topic}, R site7/cmd/# - site7/ ${topic}",
                "L data/# - - site7/${topic}, R site7/# site7/data/# site7/ ${topic}",
                "L a/# - - up/${topic}, R a/# - - down/${topic}",
                "L # - - up/${topic}, R down/# - - $in/${topic}",
                "L a/+ - - x${topic}, R xb/# - - ${topic}",
                "L # - - up/${topic}, L # - - also/${topic}",
            })
    void bridgesThatFormNoLoopAreAccepted(String bridges) {
        assertThat(ConfigurationSources.hocon(between(bridges, "")).problems()).isEmpty();
    }

    private static String between(String bridges, String more) {
        StringBuilder text = new StringBuilder("remotes.there.server = h\n");
        int index = 0;
        for (String bridge : bridges.split(", ")) {
            String[] parts = bridge.split(" ");
            boolean here = parts[0].equals("L");
            text.append("bridges.b%d { source = %s, remote = %s, filter_topic = \"%s\", remote_topic = \"%s\"%n"
                    .formatted(index, here ? "local" : "there", here ? "there" : "local", parts[1], parts[4]));
            text.append(parts[2].equals("-") ? "" : "exclude_topic = \"" + parts[2] + "\"\n");
            text.append(parts[3].equals("-") ? "" : "strip_prefix = \"" + parts[3] + "\"\n");
            text.append(index++ == 0 ? more : "").append("\n}\n");
        }
        return text.toString();
    }

    @Test
    void computesTheRouteOfATopicAtEachBroker() {
        Configuration configuration = ConfigurationSources.hocon(BOTH_WAYS).configuration();

        assertThat(Route.of(configuration, "devices/1/temp", "local"))
                .extracting(Route::bridge, Route::filter, Route::excludedBy, Route::remoteTopic)
                .containsExactly(tuple("up", "devices/#", null, "site7/devices/1/temp"));
        assertThat(Route.of(configuration, "devices/1/debug", "local"))
                .extracting(Route::excludedBy)
                .containsExactly("devices/+/debug");
        assertThat(Route.of(configuration, "site7/cmd/1", "cloud"))
                .extracting(Route::bridge, Route::remote, Route::remoteTopic)
                .containsExactly(tuple("down", "local", "cmd/1"));
        assertThat(Route.of(configuration, "site7/cmd/1", "local")).isEmpty();
    }

    private static BridgeSettings bridge(Configuration configuration, String name) {
        return Objects.requireNonNull(configuration.bridges().get(name));
    }

    @Test
    void connectOnDemandIsRejectedIfTheConnectionCountIsFixed() {
        assertThat(ConfigurationSources.valid("connect_on_demand = true", "").problems())
                .isEmpty();
        for (ConfigurationSources fixed : List.of(
                ConfigurationSources.valid("connect_on_demand = true, remote_session = persistent", ""),
                ConfigurationSources.valid("connect_on_demand = true", "connections = 2"),
                ConfigurationSources.valid("connect_on_demand = true", "clientid = device"))) {
            assertThat(fixed.problems()).extracting(Problem::key).containsExactly("bridges.b.connect_on_demand");
        }
    }

    @Test
    void anExactClientIdRefusesSubscribingBridgesWithOverlappingFilters() {
        assertThat(ConfigurationSources.hocon("""
    remotes.r { server = h, clientid = device }
    bridges.a { source = r, remote = local, filter_topic = a, remote_topic = a }
    bridges.b { source = r, remote = local, filter_topic = "+", remote_topic = b }
    """).problems())
                .extracting(Problem::key)
                .containsExactly("remotes.r.clientid");
    }
}
