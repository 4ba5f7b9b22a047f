package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BridgeSettings.QosRule;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.TopicFilters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.Level;

class VariablesTest {

    @Test
    void substitutesTheExactValue() {
        String value = "  a$b ${topic} \\ c#d\n";

        BrokerSettings remote = ConfigurationSources.valid(
                        "", "username = \"${EMQXDQ_USER}\", password = \"${EMQXDQ_PASSWORD}\"")
                .variable("EMQXDQ_USER", "")
                .variable("EMQXDQ_PASSWORD", value)
                .property("mqtt-dq.bridges.b.proto-ver", "v5")
                .remote();

        assertThat(remote.username()).isEmpty();
        assertThat(remote.password().value()).isEqualTo(value);
        assertThat(remote.toString()).doesNotContain("a$b");
    }

    @Test
    void worksInEveryStringSettingAndInSpringProperties() {
        BridgeSettings bridge = ConfigurationSources.valid("", "server = \"${EMQXDQ_SERVER}\"")
                .property("mqtt-dq.bridges.b.filter-topic", "${EMQXDQ_FILTER}")
                .property("mqtt-dq.bridges.b.remote-topic", "${EMQXDQ_TEMPLATE}")
                .property("mqtt-dq.bridges.b.remote-qos", "${EMQXDQ_QOS}")
                .variable("EMQXDQ_SERVER", "[::1]:7")
                .variable("EMQXDQ_FILTER", "f/+")
                .variable("EMQXDQ_TEMPLATE", "t/${topic}")
                .variable("EMQXDQ_QOS", "${qos}")
                .bridge();

        assertThat(bridge.remote().address()).isEqualTo(new ServerAddress("::1", 7));
        assertThat(bridge.filterTopic()).isEqualTo(TopicFilters.of("f/+"));
        assertThat(bridge.remoteTopic().value()).isEqualTo("t/${topic}");
        assertThat(bridge.remoteQos()).isEqualTo(QosRule.KEEP);
    }

    @Test
    void aServerCanBeAUrlThatOnlyTheLogNames() {
        ConfigurationSources sources =
                ConfigurationSources.hocon("remotes.hq { server = \"${EMQXDQ_HQ}\", username = u, password = p }");
        assertThat(sources.problems()).isEmpty();

        Configuration loaded =
                sources.variable("EMQXDQ_HQ", "wss://hq.example/ws").load();

        assertThat(loaded.remotes().get("hq").ssl().enable()).isTrue();
        assertThat(loaded.remotes().get("hq").access().isWebSocket()).isTrue();
        assertThat(loaded.resolvedServers()).containsExactly("remotes.hq.server: ${EMQXDQ_HQ} is hq.example:443");
        assertThat(EffectiveConfiguration.of(loaded).toString()).doesNotContain("hq.example");
        assertThat(sources.loader()
                        .load(EffectiveConfiguration.of(loaded))
                        .remotes()
                        .get("hq")
                        .server())
                .isEqualTo("hq.example:443");
    }

    @Test
    void anUnsetVariableIsAnErrorNoticeButDoesNotRejectTheConfiguration() {
        Configuration loaded = ConfigurationSources.valid(
                        "remote_topic = \"${EMQXDQ_TEMPLATE}\"",
                        "server = \"${EMQXDQ_SERVER}\", ssl.enable = true, ssl.verify = verify_peer, ssl.sni = \"${EMQXDQ_SNI}\", password = \"${EMQXDQ_P}\", username = u")
                .load();

        BridgeSettings bridge = loaded.bridges().values().iterator().next();
        assertThat(bridge.remote().server()).isEqualTo("${EMQXDQ_SERVER}");
        assertThat(bridge.remote().address()).isNull();
        assertThat(bridge.remote().unresolvedVariable()).contains("EMQXDQ_SERVER");
        assertThat(bridge.remote().password().value()).isEqualTo("${EMQXDQ_P}");
        assertThat(bridge.remoteTopic().value()).isEqualTo("${EMQXDQ_TEMPLATE}");
        assertThat(loaded.notices())
                .filteredOn(notice -> notice.text().contains("environment variable"))
                .hasSize(4)
                .allSatisfy(notice -> assertThat(notice.level()).isEqualTo(Level.ERROR));
        assertThat(loaded.notices())
                .extracting(Notice::text)
                .contains("remotes.r.server names the environment variable EMQXDQ_SERVER, which is not set");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "p-${EMQXDQ_X}",
                "${EMQXDQ_X} ",
                "${EMQXDQ_X}\\n",
                "${EMQXDQ_X}${EMQXDQ_X}",
                "${emqxdq_X}",
                "${HOME}",
                "${topic}",
                "${EMQXDQ_X:default}",
                "\\\\${EMQXDQ_X}",
                "#{EMQXDQ_X}",
                "$EMQXDQ_X",
            })
    void substitutesNothingElse(String text) {
        String value = ConfigurationSources.valid("proto_ver = v5", "password = \"" + text + "\"")
                .variable("EMQXDQ_X", "x")
                .variable("HOME", "x")
                .property("EMQXDQ_X", "x")
                .remote()
                .password()
                .value();

        assertThat(value).isEqualTo(text.replace("\\n", "\n").replace("\\\\", "\\"));
    }

    @Test
    void springPropertiesAreNotUsedAsVariables() {
        assertThat(ConfigurationSources.valid("proto_ver = v5", "password = \"${EMQXDQ_X}\"")
                        .property("EMQXDQ_X", "x")
                        .remote()
                        .password()
                        .value())
                .isEqualTo("${EMQXDQ_X}");
    }

    @Test
    void showsTheVariableInsteadOfItsValue() {
        Configuration configuration = ConfigurationSources.valid("""
                        clientid_prefix = "${EMQXDQ_OTHER}", remote_topic = "${EMQXDQ_OTHER}", queue.base_dir = "${EMQXDQ_OTHER}"
                        """, """
                        server = "${EMQXDQ_OTHER}", username = "${EMQXDQ_OTHER}", password = "${EMQXDQ_OTHER}"
                        ssl { enable = true, cacertfile = "${EMQXDQ_OTHER}" }
                        }}
                        queues { declare."a.b" { topic_filter = "${EMQXDQ_OTHER}" }
                          listener { rules = [{ allow = true, topics = "${EMQXDQ_OTHER}" }]
                        """)
                .variable("EMQXDQ_OTHER", "hunter2")
                .configuration();
        BridgeSettings bridge = configuration.bridges().values().iterator().next();

        assertThat(bridge.remote().username()).isEqualTo("hunter2");
        assertThat(EffectiveConfiguration.of(configuration).toString())
                .contains("username=${EMQXDQ_OTHER}", "server=${EMQXDQ_OTHER}", "password=******")
                .contains("topic_filter=${EMQXDQ_OTHER}", "topics=${EMQXDQ_OTHER}")
                .doesNotContain("hunter2");
        assertThat(String.valueOf(EffectiveConfiguration.bridge(configuration, bridge)))
                .doesNotContain("hunter2");
        assertThat(EffectiveConfiguration.broker(configuration, bridge.remote()).toString())
                .doesNotContain("hunter2");
        assertThat(configuration.resolvedServers()).isEmpty();
        assertThat(Route.of(configuration, "a/b", "local").toString()).doesNotContain("hunter2");
        assertThat(String.valueOf(bridge.remote().address())).isEqualTo("${EMQXDQ_OTHER}");
    }

    @Test
    void problemsNameTheVariableInsteadOfItsValue() {
        ConfigurationSources sources = ConfigurationSources.valid(
                        """
                        remote = "${EMQXDQ_OTHER}", proto_ver = "${EMQXDQ_OTHER}", filter_topic = "${EMQXDQ_OTHER}"
                        queue.seg_bytes = "${EMQXDQ_OTHER}"
                        """, "server = \"${EMQXDQ_OTHER}\", ssl.sni = \"${EMQXDQ_OTHER}\"")
                .variable("EMQXDQ_OTHER", "a/#/hunter2");

        assertThat(sources.problems())
                .hasSize(6)
                .allSatisfy(problem -> assertThat(problem.toString())
                        .contains("${EMQXDQ_OTHER}")
                        .doesNotContain("hunter2"));
    }
}
