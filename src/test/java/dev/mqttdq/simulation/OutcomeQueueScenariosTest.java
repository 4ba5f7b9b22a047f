package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An outcome queue without a topic filter. */
class OutcomeQueueScenariosTest extends DeviceQueueScenario {

    private static final String OUTCOMES = DEVICES + ", outcome_queue = results";
    private static final String FORGED = "{\"outcome\": \"forged\"}";

    @ParameterizedTest
    @ValueSource(strings = {"", "group_levels = 2", "source = listener", "is_lastvalue = false, when_full = wait"})
    void storesOnlyOutcomesAndKeepsThemThroughARestart(String settings) {
        more = "queues.declare.results { " + settings + " }";
        start(OUTCOMES);
        site.local.publish("results/1", FORGED);
        publish(1, 1);
        device(0).cycle(5, 0);
        site.stop();
        start(OUTCOMES);

        assertOnlyTheRealOutcome();
    }

    @Test
    void anExistingQueueCanDropItsFilter() {
        more = "queues.declare.results.topic_filter = \"results/#\"";
        start(OUTCOMES);
        publish(1, 1);
        device(0).cycle(5, 0);

        more = "queues.declare.results {}";
        site.reload(queue(OUTCOMES));
        site.local.publish("results/1", FORGED);
        site.run();

        assertThat(site.local.subscribeRequests).doesNotContain("#");
        assertOnlyTheRealOutcome();
    }

    private void assertOnlyTheRealOutcome() {
        assertThat(outcomes()).map(record -> record.path("outcome").asString()).containsExactly("acknowledged");
        assertThat(site.local.clientIds()).noneMatch(id -> id.contains("queue.results"));
    }
}
