package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.value.MemoryBudget;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CapacityRulesTest {

    @Test
    void refusesAQueueThatTheHeapOrTheDescriptorLimitCannotHold() {
        Configuration empty = ConfigurationSources.hocon("").configuration();
        MemoryBudget heap = new MemoryBudget(256 << 20);

        assertThat(CapacityRules.queueProblem(empty, 2_000, heap, 65_536)).isEmpty();
        assertThat(CapacityRules.queueProblem(empty, 100, heap, 1_024)).isEmpty();
        assertThat(CapacityRules.queueProblem(empty, 3_000, heap, -1).orElseThrow())
                .contains("but it has 256 MB", "group_levels");
        assertThat(CapacityRules.queueProblem(empty, 300, heap, 1_024).orElseThrow())
                .contains("the limit is 1024", "group_levels");
    }

    @Test
    void refusesAnEditThatTheHeapCannotHold() {
        String user = "device-12345 = \"{bcrypt}$2a$10$" + "a".repeat(53) + "\"\n";
        MemoryBudget heap = new MemoryBudget(256 << 20);

        assertThat(CapacityRules.editProblem(user.repeat(50_000), user, heap)).isEmpty();
        assertThat(CapacityRules.editProblem(user.repeat(100_000), user, heap).orElseThrow())
                .contains("but it has 256 MB", "listener.password_file");
        assertThat(CapacityRules.editProblem("", "a=1,".repeat(200_000), heap)).isPresent();
    }

    @ParameterizedTest
    @CsvSource({"1024, 0, 768", "1024, 300, 256", "20000, 2, 18744", "65536, 100, 63188"})
    void clientsLeaveDescriptorsForTheStoreAndHttp(long limit, int queues, long expected) {
        Configuration empty = ConfigurationSources.hocon("").configuration();

        assertThat(CapacityRules.clientDescriptors(empty, queues, limit)).isEqualTo(expected);
    }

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
