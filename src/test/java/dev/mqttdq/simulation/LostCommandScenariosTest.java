package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.queue.QueueFinding;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that a limit removes is reported with its device. */
class LostCommandScenariosTest extends WorkQueueScenario {

    @ParameterizedTest
    @CsvSource({
        "limits.max_group_message_count = 1, group_limit",
        "limits.max_message_count = 10, dropping",
        "data_retention_period = 1m, retention"
    })
    void theFindingNamesTheLatestGroups(String limit, String kind) {
        start("group_levels = 2, " + limit);
        publish(20, 10);
        site.run(Duration.ofSeconds(90));

        assertThat(stats().findings()).singleElement().satisfies(finding -> {
            assertThat(finding.kind()).isEqualTo(kind);
            assertThat(finding.message()).endsWith("(latest groups: d/7, d/8, d/9)");
        });
    }

    @Test
    void retentionIsNoLossIfItMakesDeadLetters() {
        start("group_levels = 2, data_retention_period = 1m, dead_letter_limits = true");
        publish(2, 2);
        site.run(Duration.ofSeconds(90));

        assertThat(stats().findings()).extracting(QueueFinding::kind).containsExactly("dead_letters");
    }
}
