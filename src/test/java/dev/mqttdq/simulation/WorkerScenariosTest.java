package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Situations that workers meet in production. */
@Tag("slow")
@Tag("ci")
class WorkerScenariosTest extends WorkQueueScenario {

    @ParameterizedTest
    @ValueSource(ints = {-1, 3})
    void prefetchedJobsDoNotTimeOut(int maxDeliveries) {
        start("ack_timeout = 4s, max_deliveries = " + maxDeliveries);
        List<String> jobs = publish(40, 1);
        workers.start(1);
        workers.start(1);

        site.run(ofSeconds(90));

        assertThat(workers.started).containsExactlyInAnyOrderElementsOf(jobs);
        assertThat(stats().acked()).isEqualTo(40);
        assertThat(stats().problem()).isNull();
    }

    @Test
    void lateAcknowledgementsFinishABacklogOfSlowJobs() {
        start("ack_timeout = 4s");
        publish(30, 1);
        workers.jobTime = job -> ofSeconds(5);
        workers.start(1);

        site.run(ofMinutes(10));

        assertThat(stats().acked()).isEqualTo(30);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void jobsThatAWorkerNeverAnswersBecomeDeadLettersAndStopNoOthers(int maxDeliveries) {
        start("ack_timeout = 1s, max_deliveries = " + maxDeliveries);
        publish(180, 1);
        workers.jobTime = job -> ofMillis(1);
        workers.ignores = job -> job.endsWith("5");
        workers.start(1);

        site.run(ofMinutes(5));

        assertThat(stats().acked()).isEqualTo(162);
        assertThat(deadLetters()).isEqualTo(18);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 100", "1, 3, 100", "5, 1, 100", "5, 3, 100", "100, 2, 1"})
    void aWorkerThatFillsItsWindowWithUnansweredJobsContinuesAfterAReconnect(
            int receiveMaximum, int maxDeliveries, int window) {
        start("ack_timeout = 1s, max_deliveries = %d, consumer_max_inflight = %d".formatted(maxDeliveries, window));
        publish(80, 1);
        workers.jobTime = job -> ofMillis(1);
        workers.ignores = job -> job.endsWith("5");
        workers.receiveMaximum = receiveMaximum;
        workers.start(1);

        site.run(ofMinutes(30));
        assertThat(stats().acked()).isEqualTo(72);

        // While it answers nothing, the worker may be stuck on another job, so the last one gets no further attempt.
        for (int round = 0; round < maxDeliveries; round++) {
            publish(1, 1);
            site.run(ofMinutes(2));
        }
        assertThat(deadLetters()).isEqualTo(8);
    }

    @Test
    void withoutMaxDeliveriesASlowJobKeepsItsConnection() {
        start("ack_timeout = 1s");
        List<String> jobs = publish(2, 1);
        workers.jobTime = job -> ofMinutes(3);
        workers.receiveMaximum = 1;
        workers.start(1);

        site.run(ofMinutes(2));
        assertThat(stats().problem()).contains("Receive Maximum", "set max_deliveries");
        site.run(ofMinutes(5));

        assertThat(workers.succeeded).isEqualTo(jobs);
    }

    @Test
    void aJobBehindAStuckOneDoesNotFail() {
        start("ack_timeout = 4s, max_deliveries = 2");
        publish(2, 1);
        workers.jobTime = job -> ofSeconds(job.equals("0") ? 60 : 1);
        workers.rejects = "0"::equals;
        workers.start(1);

        site.run(ofMinutes(5));

        assertThat(stats().acked()).isOne();
        assertThat(deadLetters()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void onlyTheJobThatCrashesAParallelWorkerBecomesADeadLetter(int maxDeliveries) {
        start("max_deliveries = " + maxDeliveries);
        publish(20, 1);
        workers.crashes = "3"::equals;
        workers.start(4);

        site.run();

        assertThat(workers.succeeded).hasSize(19).doesNotHaveDuplicates();
        assertThat(deadLetters()).isOne();
        assertThat(stats().problem()).contains("dead letters");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void aJobThatAlwaysCrashesItsWorkerStopsNoOthers(int threads) {
        start("");
        publish(20, 1);
        workers.crashes = "3"::equals;
        workers.start(threads);

        site.run(ofMinutes(10));

        assertThat(workers.succeeded).hasSize(19);
        assertThat(stats().problem()).contains("being retried", "disconnected");
    }

    @Test
    void aRollingDeploymentRunsEachJobOnce() {
        start("unsubscribe_grace = 30s, max_deliveries = 1");
        List<String> jobs = publish(120, 1);
        Deque<ModelWorkers.Worker> pods = new ArrayDeque<>(List.of(workers.start(1), workers.start(4)));
        for (int i = 0; i < 6; i++) {
            site.run(ofMillis(2_500));
            pods.add(workers.start(2));
            pods.remove().leave();
        }
        site.run();

        assertThat(workers.started).containsExactlyInAnyOrderElementsOf(jobs);
        assertThat(stats().acked()).isEqualTo(120);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void theJobsOfALeavingWorkerGoToAnotherAfterTheGracePeriod(int seconds) {
        start("max_deliveries = 1, unsubscribe_grace = " + seconds + "s");
        publish(1, 1);
        workers.jobTime = job -> ofMinutes(1);
        ModelWorkers.Worker leaving = workers.start(1);
        site.run(ofSeconds(1));
        ModelWorkers.Worker other = workers.start(1);

        leaving.leave();

        site.run(ofSeconds(9));
        assertThat(other.received).hasSize(seconds == 0 ? 1 : 0);
        site.run(ofSeconds(2));
        assertThat(other.received).containsExactly("0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOldValueDoesNotReturnAfterARestart(boolean crash) throws IOException {
        start("is_lastvalue = true");
        workers.jobTime = job -> ofMillis(1);
        workers.rejects = "old"::equals;
        workers.start(1);
        site.local.publish("d/lamp", "old");
        site.run(ofSeconds(30));
        site.local.publish("d/lamp", "new");
        site.run(ofSeconds(1));
        assertThat(workers.succeeded).containsExactly("new");

        if (crash) {
            site.crash();
        } else {
            site.stop();
        }
        start("is_lastvalue = true");
        ModelWorkers.Worker next = workers.start(1);
        site.run(ofSeconds(5));

        assertThat(next.received).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "ack_timeout = 4s"})
    void theStatusNamesAHungWorkerUntilItLeaves(String settings) {
        start(settings);
        publish(20, 1);
        workers.jobTime = job -> Duration.ofDays(1);
        ModelWorkers.Worker hung = workers.start(1);

        site.run(ofMinutes(10));
        assertThat(stats().problem()).contains(hung.clientId(), "has not acknowledged");

        workers.jobTime = job -> ofSeconds(1);
        hung.disconnect();
        workers.start(1);
        site.run();
        assertThat(stats().problem()).isNull();
    }

    @Test
    void theStatusNamesAJobThatIsAlwaysRejected() {
        start("");
        publish(3, 1);
        workers.rejects = "1"::equals;
        workers.start(1);

        for (int i = 0; i < 10; i++) {
            site.run(ofSeconds(23));
            assertThat(stats().problem()).contains("being retried", "worker-1 rejected it");
        }

        workers.rejects = job -> false;
        site.run(ofSeconds(35));
        assertThat(stats().problem()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "max_deliveries = 1, dead_letter_bytes = 0; max_deliveries",
                "max_deliveries = 1, dead_letter_bytes = 0, dead_letter_queue = missing; max_deliveries",
                "limits.max_message_count = 1, dead_letter_limits = true, dead_letter_bytes = 0; limits.max_message_count",
                "is_lastvalue = true, key_expression = \"message.headers.properties.User-Property.k\"; key_failed"
            })
    void theStatusNamesEachLoss(String settings, String cause) {
        start(settings);
        publish(2, 1);
        workers.rejects = job -> true;
        workers.start(1);

        site.run(ofSeconds(5));

        assertThat(stats().problem()).contains("lost", cause);
    }
}
