package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;

import dev.mqttdq.response.queue.QueueStats;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A site with the queue {@code q} on {@code d/#}, and its {@link ModelWorkers}. */
abstract class WorkQueueScenario {

    ScriptedSite site;
    ModelWorkers workers;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        workers = new ModelWorkers(site);
    }

    @AfterEach
    void close() {
        site.close();
    }

    String queue(String settings) {
        return "queues.declare.q { topic_filter = \"d/#\", is_lastvalue = false, %s }".formatted(settings);
    }

    void start(String settings) {
        site.begin(queue(settings));
        site.runUntil(() -> site.queues.operations().find("q").isPresent() && stats().localConnected());
    }

    /** Publishes the jobs "0", "1" and so on, round-robin on {@code d/<device>/cmd}. */
    List<String> publish(int jobs, int devices) {
        List<String> names =
                IntStream.range(0, jobs).mapToObj(Integer::toString).toList();
        names.forEach(job -> site.local.publish("d/" + Integer.parseInt(job) % devices + "/cmd", job));
        site.run(ofSeconds(1));
        return names;
    }

    QueueStats stats() {
        return site.queues.operations().find("q").orElseThrow().stats();
    }

    long deadLetters() {
        return site.queues.operations().contents("q").deadLetters().count();
    }
}
