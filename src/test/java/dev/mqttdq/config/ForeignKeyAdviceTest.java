package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The advice on another program's option name describes the present release. */
class ForeignKeyAdviceTest {

    private static final String BRIDGE = """
            remotes.cloud.server = "cloud.example.com"
            bridges.up { remote = cloud, filter_topic = "a/#" }
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            bridges.up.enabled = false        | false sets the backlog aside
            bridges.up.paused = true          | false sets the backlog aside
            """)
    void namesWhatTheSettingDoesNow(String line, String advice) {
        assertThatThrownBy(() -> ConfigurationSources.hocon(BRIDGE + line).load())
                .hasMessageContaining(advice);
    }
}
