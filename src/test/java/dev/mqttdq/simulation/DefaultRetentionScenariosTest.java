package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.queue.QueueStats;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A retention that nobody wrote deletes nothing. */
class DefaultRetentionScenariosTest {

    private static final String QUEUE = "queues.declare.q { topic_filter = \"d/#\", %s }";

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void fill(String settings) {
        site.start(QUEUE.formatted(settings));
        site.local.publish("d/1", "one");
        site.local.publish("d/2", "two");
        site.run();
    }

    private QueueStats stats() {
        return site.queues.operations().find("q").orElseThrow().stats();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "is_lastvalue = false | 0 | 2",
                "limits.max_message_count = 10 | 0 | 2",
                "group_levels = 2, limits.max_group_message_count = 10 | 0 | 2",
                "is_lastvalue = true | 2 | 0",
                "data_retention_period = 7d | 0 | 0",
                "is_lastvalue = true, data_retention_period = 7d | 0 | 0",
                "dead_letter_limits = false | 0 | 0"
            })
    void afterEightDays(String settings, long queued, long deadLetters) {
        fill(settings);
        site.stop();
        site.run(Duration.ofDays(8));

        site.start(QUEUE.formatted(settings));

        assertThat(stats().messages()).isEqualTo(queued);
        assertThat(stats().deadLetters()).isEqualTo(deadLetters);
    }

    @Test
    void aWrittenLimitStillDrops() {
        fill("limits.max_message_count = 1");

        assertThat(stats().dropped()).isOne();
        assertThat(stats().deadLetters()).isZero();
    }
}
