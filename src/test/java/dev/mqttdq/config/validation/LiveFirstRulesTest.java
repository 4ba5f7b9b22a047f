package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LiveFirstRulesTest {

    @ParameterizedTest
    @CsvSource({
        "remote_retain = true, remote_retain",
        "queue.keep = latest, queue.keep",
        "topic_interval_ms = 500, topic_interval_ms",
        "batch.topic = batches, batch.topic"
    })
    void isRefusedWithASettingThatNeedsTheOrder(String setting, String named) {
        assertThatThrownBy(() -> ConfigurationSources.valid("live_first = true, " + setting, "")
                        .bridge())
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("live_first")
                .hasMessageContaining("cannot be true with " + named);
    }

    @Test
    void thinningBySendingTimeIsAMistakeThatNamesItsReplacement() {
        assertThatThrownBy(() -> ConfigurationSources.valid("topic_interval_ms = 5, topic_interval_by = sending", "")
                        .bridge())
                .hasMessageContaining("queue.keep = latest");
    }

    @Test
    void thinningByArrivalTimeMayStillBeWritten() {
        assertThat(ConfigurationSources.valid("topic_interval_ms = 5, topic_interval_by = arrival", "")
                        .bridge()
                        .topicInterval())
                .hasMillis(5);
    }
}
