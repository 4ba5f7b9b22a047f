package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapacityRulesTest {

    @ParameterizedTest
    @CsvSource({"100000, 100000 partitions and 5 connections", "100000000, need a heap of at least 2083366 MB"})
    void aConfigurationThatCannotFitIsRejectedWithTheNumbers(int partitions, String expected) {
        assertThat(ConfigurationSources.hocon("""
                remotes.cloud.server = h
                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", buffer_pool_size = %d }
                """.formatted(partitions)).problems())
                .singleElement()
                .asString()
                .contains(expected, "lower buffer_pool_size");
    }
}
