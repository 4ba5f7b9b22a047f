package dev.mqttdq.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers that rely on a session which has no subscription. */
class MissingSubscriptionScenariosTest extends DeviceQueueScenario {

    private static final String UNGROUPED = "max_deliveries = -1";

    private ModelFirmware connectWithoutSubscribing(String name) {
        ModelFirmware worker = new ModelFirmware(site, name);
        worker.cleanSession = false;
        worker.wake();
        site.run(ofSeconds(1));
        return worker;
    }

    private String problemsWithABacklog() {
        site.local.publish("d/0/cmd", "job");
        site.run(ofMinutes(10));
        return site.listener.clientProblems();
    }

    @ParameterizedTest
    @ValueSource(strings = {UNGROUPED, "group_levels = 2, consumers = workers"})
    void namesEachWorkerOnceItsQueueHasABacklog(String settings) {
        start(settings);
        connectWithoutSubscribing("worker-1");
        connectWithoutSubscribing("worker-2");
        site.run(ofMinutes(1));
        assertThat(site.listener.clientProblems()).isEqualTo("[]");

        assertThat(problemsWithABacklog()).contains("subscription_missing", "worker-1", "worker-2", "in queue q");
    }

    @Test
    void namesEachQueueThatWaitsForAWorker() {
        more = "queues.declare.copy.topic_filter = \"d/#\"";
        start(UNGROUPED);
        connectWithoutSubscribing("worker");

        assertThat(problemsWithABacklog()).contains("in queue q", "in queue copy");
    }

    @Test
    void aSubscriptionClearsTheWarning() {
        start(UNGROUPED);
        ModelFirmware worker = connectWithoutSubscribing("worker");
        assertThat(problemsWithABacklog()).contains("worker");

        worker.subscribe("$queue/q");
        site.run(ofSeconds(20));

        assertThat(site.listener.clientProblems()).isEqualTo("[]");
    }

    @Test
    @Tag("slow")
    void findsTheBacklogAmongManyQueues() {
        more = IntStream.range(0, 30)
                .mapToObj(number -> "queues.declare.a%1$d.topic_filter = \"a/%1$d\"".formatted(number))
                .collect(Collectors.joining("\n"));
        start(UNGROUPED);
        connectWithoutSubscribing("worker");

        assertThat(problemsWithABacklog()).contains("worker", "in queue q");
    }

    @Test
    void namesNobodyWhileTheQueueHasAConsumer() {
        start(UNGROUPED);
        connectWithoutSubscribing("worker");
        ModelFirmware busy = new ModelFirmware(site, "busy");
        busy.topics = List.of("$queue/q");
        busy.ignores = any -> true;
        busy.wake();

        assertThat(problemsWithABacklog()).isEqualTo("[]");
    }

    @Test
    void namesNoClientThatMayNotReadTheQueue() {
        allowed = "$queue/other";
        start(UNGROUPED);
        connectWithoutSubscribing("worker");

        assertThat(problemsWithABacklog()).isEqualTo("[]");
    }

    @Test
    void namesNoPublisher() {
        start(UNGROUPED);
        connectWithoutSubscribing("producer").publish("$local/reading", 1, 1);

        assertThat(problemsWithABacklog()).isEqualTo("[]");
    }

    @Test
    void namesNoWorkerThatHasLeft() {
        start(UNGROUPED);
        connectWithoutSubscribing("worker").disconnect();

        assertThat(problemsWithABacklog()).isEqualTo("[]");
    }
}
