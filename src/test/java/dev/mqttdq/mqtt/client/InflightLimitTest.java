package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InflightLimitTest {

    private final InflightLimit none =
            InflightLimit.none(ConfigurationSources.hocon("").load().local());

    @ParameterizedTest
    @CsvSource({"1000, 101, 100 QoS 2", "100, 100, 50 QoS 2", "2, 2, 1 QoS 2", "64, 0, 32", "64, 3, 32"})
    void aCloseLowersTheLimitThatItsMessagesSuggest(int messages, int qos2, String limit) {
        assertThat(none.below(messages, qos2).warning().orElseThrow().message())
                .contains("at most " + limit + " messages");
    }

    @Test
    void oneMessageIsAlwaysAllowed() {
        assertThat(none.below(1, 1).below(1, 0).below(0, 0).warning()).isEmpty();
    }

    @Test
    void theCloseOfAnOlderConnectionDoesNotRaiseTheLimit() {
        assertThat(none.below(40, 40).below(500, 500).qos2()).isEqualTo(20);
    }
}
