package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.AbstractEnvironment;

class CommitIntervalTest {

    private static final String SITE = """
            remotes.cloud { server = "cloud:1883", clientid = gateway }
            bridges.a { source = cloud, remote = local, filter_topic = "a/#", remote_topic = "${topic}", queue.commit_interval = 1s }
            """;

    private static Configuration load(String text) {
        return new ConfigurationLoader(new AbstractEnvironment() {}, name -> null)
                .load(ConfigFileFormats.parse("bridges.conf", text));
    }

    @Test
    void itsCostAtTheListenerIsExplained() {
        assertThat(load(SITE).notes()).noneMatch(note -> note.contains("PUBACK"));
        assertThat(load(SITE + "bridges.a { source = listener, remote = cloud }")
                        .notes())
                .anyMatch(
                        note -> note.startsWith("bridges.a.queue.commit_interval delays each PUBACK by up to 1000 ms"));
    }

    @Test
    void isAtMostTenSeconds() {
        assertThat(load(SITE).bridges().values())
                .extracting(bridge -> bridge.queue().commitInterval())
                .containsExactly(Duration.ofSeconds(1));
        assertThatThrownBy(() -> load(SITE + "bridges.a.queue.commit_interval = 11s"))
                .hasMessageContainingAll("commit_interval", "at most 10s");
    }

    @Test
    void isRefusedOnASharedSession() {
        assertThatThrownBy(() -> load(SITE
                        + "bridges.b { source = cloud, remote = local, filter_topic = \"b/#\", remote_topic = b }"))
                .hasMessageContainingAll("bridges.a.queue.commit_interval", "bridge 'b'");
    }
}
