package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What operators see before and during an outage of Kafka. */
@Tag("system")
@Tag("kafka")
class KafkaOutageIT {

    private static final int BACKLOG = 40;

    @TempDir
    Path directory;

    @Test
    void everyInstanceReportsTheLastKnownBacklog() {
        String config =
                Site.bridge("up", "up/#", "") + "queues.declare.jobs { topic_filter = jobs, is_lastvalue = false }";
        try (KafkaCluster kafka = KafkaCluster.of(1);
                Site site = new Site(kafka, "outage", directory, 2, config)) {
            site.startAll();
            site.awaitBalanced(2);
            site.remote.stop();
            Publisher.publishAll(site.local, BACKLOG, 1, "up/1");
            Publisher.publishAll(site.local, BACKLOG, 1, "jobs");
            eventually(() -> assertBacklog(site));

            kafka.killAll();

            eventually(() -> assertThat(site.running()).allSatisfy(instance -> {
                assertThat(instance.bridge("up").path("status_reason").asString(""))
                        .contains("Kafka is unreachable");
                assertThat(instance.queues()).noneMatch(queue -> queue.has("node"));
                assertThat(instance.process()
                                .management("/actuator/integrationgraph")
                                .body())
                        .contains("nodes")
                        .doesNotContain("up-in-", "jobs-in-");
            }));
            eventually(() -> assertBacklog(site));

            kafka.startAll();
            site.remote.start();
            eventually(() ->
                    assertThat(site.any().bridge("up").path("publish").asInt()).isEqualTo(BACKLOG));
            assertThat(site.any().bridge("up").path("enqueue").asInt()).isEqualTo(BACKLOG);
            site.assertNoBugIsLogged();
        }
    }

    private static void assertBacklog(Site site) {
        for (Site.Instance instance : site.running()) {
            JsonNode bridge = instance.bridge("up");
            assertThat(bridge.path("enqueue").asInt()).isEqualTo(BACKLOG);
            assertThat(bridge.path("buffered").asInt() + bridge.path("backlog").asInt())
                    .isEqualTo(BACKLOG);
            assertThat(bridge.path("oldest_age_ms").asLong()).isPositive();
            JsonNode queue = instance.queues().get(0).path("stats");
            assertThat(queue.path("messages").asInt()).isEqualTo(BACKLOG);
            assertThat(queue.path("enqueued").asInt()).isEqualTo(BACKLOG);
        }
    }

    @Test
    void warnsOfInternalTopicsWithOneReplica() {
        try (KafkaCluster kafka = KafkaCluster.of(
                        2,
                        "offsets.topic.replication.factor=1",
                        "transaction.state.log.replication.factor=1",
                        "transaction.state.log.min.isr=1");
                Site site = new Site(kafka, "internal", directory, 1, Site.bridge("up", "up/#", ""))) {
            site.startAll();

            eventually(() -> assertThat(site.any().process().get("/status").body())
                    .contains(
                            "__transaction_state has a replication factor of 1",
                            "__consumer_offsets has a replication factor of 1"));
        }
    }
}
