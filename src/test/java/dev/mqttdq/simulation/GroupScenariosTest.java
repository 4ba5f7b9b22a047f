package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.queue.QueueFinding;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fleet on one queue. The group of {@code d/7/cmd} is {@code d/7}. */
class GroupScenariosTest extends WorkQueueScenario {

    private static final String GROUPS = "group_levels = 2";

    @Test
    void aDeviceGetsItsOwnCommandsAfterACrashAndAbsentOnesAreNormal() throws IOException {
        String settings = GROUPS + ", limits.max_group_message_count = 3";
        start(settings);
        publish(12, 3);
        assertThat(stats().problem()).isNull();
        assertThat(stats().dropped()).isEqualTo(3);
        assertThat(stats().findings()).extracting(QueueFinding::kind).containsExactly("group_limit");

        site.crash();
        start(settings);
        workers.start("$queue/q/d/1/#", 4);
        site.run();

        assertThat(workers.succeeded).containsExactly("4", "7", "10");
        assertThat(stats().messages()).isEqualTo(6);
        assertThat(stats().findings()).isEmpty();
    }

    @Test
    void aStuckGroupDelaysNoOtherAndKeepsItsOrder() {
        start(GROUPS);
        publish(40, 4);
        workers.rejects = "0"::equals;
        workers.start(4);
        workers.start(4);

        site.run(ofSeconds(12));
        assertThat(workers.succeeded).hasSize(30).doesNotContain("4");

        workers.rejects = job -> false;
        site.run();
        assertThat(workers.succeeded.stream().skip(30).map(Integer::valueOf))
                .hasSize(10)
                .isSorted();
    }

    @Test
    void afterALateAcknowledgementTheGroupWaitsForTheOtherWorker() {
        start(GROUPS + ", ack_timeout = 4s");
        publish(2, 1);
        workers.jobTime = job -> ofSeconds(workers.started.size() == 1 ? 5 : 3);
        workers.start(1);
        workers.start(1);

        site.run(ofSeconds(6));
        assertThat(workers.started).containsExactly("0", "0");
        site.run();
        assertThat(workers.succeeded).containsExactly("0", "0", "1");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void aDeviceGetsNothingWhileItsFilterNamesNoGroup(int levels) {
        start(GROUPS);
        ModelWorkers.Worker device = workers.start("$share/q/d/1/#", 1);
        site.reload(queue("group_levels = " + levels));
        publish(4, 2);
        assertThat(device.received).isEmpty();
        assertThat(stats().problem()).contains("receive nothing");

        site.reload(queue(GROUPS));
        site.run();
        assertThat(device.received).containsExactly("1", "3");
    }

    @Test
    void theExcessOfAGroupCanBecomeDeadLetters() {
        start(GROUPS + ", limits.max_group_message_count = 1, dead_letter_limits = true");
        publish(6, 2);
        workers.start(1);
        site.run();

        assertThat(workers.succeeded).containsExactlyInAnyOrder("4", "5");
        assertThat(stats().deadLetters()).isEqualTo(4);
    }
}
