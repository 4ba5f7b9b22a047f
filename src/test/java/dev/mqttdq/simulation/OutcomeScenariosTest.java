package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.response.queue.QueueStats;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class OutcomeScenariosTest extends DeviceQueueScenario {

    private static final String OUTCOMES = DEVICES + ", outcome_queue = results";

    @BeforeEach
    void declareResults() {
        more = RESULTS;
    }

    @Test
    void anOutcomeNamesItsCommandAndItsClient() {
        start(OUTCOMES);
        ModelFirmware pump = device(0);
        pump.cycle(1, 0);
        site.local.publish("d/0/cmd", "x" + "ü".repeat(200));
        site.run(ofSeconds(5));
        pump.cycle(1, 0);

        JsonNode outcome = outcomes().get(0);
        assertThat(Stream.of("outcome", "queue", "id", "deliveries", "client_id", "payload", "payload_bytes")
                        .map(field -> outcome.path(field).asString()))
                .containsExactly("acknowledged", "q", "0-0", "2", "pump-0", "x" + "ü".repeat(127), "401");
        assertThat(Duration.between(
                                Instant.parse(outcome.path("stored_at").asString()),
                                Instant.parse(outcome.path("settled_at").asString()))
                        .toSeconds())
                .isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({
        "is_lastvalue = true, replaced",
        "limits.max_message_count = 1, limit",
        "limits.max_group_message_count = 1, group_limit",
        "data_retention_period = 1s, too_old"
    })
    void aDropHasItsReasonAsItsOutcome(String limit, String reason) {
        start(OUTCOMES + ", " + limit);
        publish(2, 1);

        assertThat(summaries()).startsWith("0 " + reason).doesNotHaveDuplicates();
    }

    @Test
    void commandsThatBecameTooOldDuringADowntimeHaveOutcomes() {
        start(OUTCOMES + ", data_retention_period = 1m");
        publish(2, 1);
        site.stop();
        site.run();
        start(OUTCOMES + ", data_retention_period = 1m");

        assertThat(summaries()).containsExactly("0 too_old", "1 too_old");
    }

    @Test
    void outcomesWaitForAMissingQueueThroughARestart() {
        more = "";
        start(OUTCOMES);
        publish(2, 1);
        device(0).cycle(15, 0);
        assertThat(stats().acked()).isEqualTo(2);
        assertThat(stats().problem()).contains("outcomes wait on disk for queue results");

        site.stop();
        more = RESULTS;
        start(OUTCOMES);

        assertThat(summaries()).containsExactly("0 acknowledged", "1 acknowledged");
        assertThat(stats().findings()).isEmpty();
    }

    @Test
    void devicesDrainTheQueueOnAFullDisk() {
        start(OUTCOMES);
        List<String> commands = publish(20, 1);
        site.disk.setFull(true);
        ModelFirmware pump = device(0);
        pump.cycle(5, 0);

        assertThat(pump.received).isEqualTo(commands);
        assertThat(stats().messages()).isZero();
        assertThat(stats().skippedOutcomes()).isEqualTo(20);
        assertThat(findings()).contains("without an outcome");
    }

    @Test
    void trimmingAHistoryIsNoLoss() {
        more += "queues.declare.results { group_levels = 2, limits.max_group_message_count = 1 }";
        start(OUTCOMES);
        publish(3, 1);
        device(0).cycle(5, 0);

        QueueStats history =
                site.queues.operations().find("results").orElseThrow().stats();
        assertThat(history.dropped()).isZero();
        assertThat(history.findings()).isEmpty();
        assertThat(summaries()).containsExactly("2 acknowledged");
    }

    @ParameterizedTest
    @CsvSource({
        "outcome_queue = q, lead back",
        "dead_letter_queue = q, lead back",
        "outcome_queue = results, lead back",
        "consumers = devices, deliver outcomes as commands"
    })
    void refusesCycles(String ofResults, String error) {
        more += "queues.declare.results." + ofResults;

        assertThatThrownBy(() -> start(OUTCOMES)).hasMessageContaining(error);
    }

    private List<String> summaries() {
        return outcomes().stream()
                .map(outcome -> outcome.path("payload").asString() + " "
                        + outcome.path("outcome").asString())
                .toList();
    }
}
