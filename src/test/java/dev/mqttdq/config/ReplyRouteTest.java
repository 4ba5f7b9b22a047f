package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplyRouteTest {

    private static final String PREFIXES = """
            remotes { cloud.server = "cloud.example.com", other.server = "other.example.com" }
            bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "site-1/${topic}" }
            bridges.down { source = cloud, remote = local, filter_topic = "site-1/commands/#", strip_prefix = "site-1/" }
            """;

    private static final String ALL_TOPICS = """
            bridges.up { filter_topic = "#", site = one }
            bridges.down { filter_topic = "site-1/#", site = one }
            """;

    private static ReplyRoute route(String changes, String bridge, String responseTopic) {
        Configuration configuration =
                ConfigurationSources.hocon(PREFIXES + changes).load();
        return ReplyRoute.of(configuration, configuration.bridges().get(bridge), responseTopic);
    }

    @Test
    void aCommandLosesThePrefixThatItsReplyGains() {
        assertThat(route("", "down", "site-1/devices/reply"))
                .isEqualTo(new ReplyRoute("devices/reply", "up", "site-1/devices/reply"));
    }

    @Test
    void aDevicesRequestGainsThePrefixThatItsReplyLoses() {
        assertThat(route("", "up", "commands/reply"))
                .isEqualTo(new ReplyRoute("site-1/commands/reply", "down", "commands/reply"));
    }

    @Test
    void aBridgeOfAllTopicsReturnsTheReplyToo() {
        assertThat(route(ALL_TOPICS, "down", "site-1/reply").responseTopic()).isEqualTo("reply");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ALL_TOPICS})
    void aDeviceThatWritesThePrefixItselfKeepsItsResponseTopic(String changes) {
        assertThat(route(changes, "up", "site-1/commands/reply"))
                .isEqualTo(new ReplyRoute("site-1/commands/reply", "down", "commands/reply"));
    }

    @Test
    void aReplyThatReturnsUnchangedNeedsNoOtherTopic() {
        String plain = "bridges.plain { source = cloud, remote = local, filter_topic = \"commands/#\" }";

        assertThat(route(plain, "up", "commands/reply"))
                .isEqualTo(new ReplyRoute("commands/reply", "plain", "commands/reply"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bridges.down.enable = false",
                "bridges.down.source = other",
                "bridges.down.exclude_topic = \"site-1/commands/reply\"",
                "bridges.down.remote_topic = \"from-cloud/${topic}\"",
                "bridges.up.batch { topic = batches/site-1, receipts = false }"
            })
    void withoutProofTheResponseTopicStays(String changes) {
        assertThat(route(changes, "up", "commands/reply")).isEqualTo(new ReplyRoute("commands/reply", null, null));
    }
}
