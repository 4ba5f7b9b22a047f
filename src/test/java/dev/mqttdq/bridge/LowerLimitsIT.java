package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

@RequiresPrograms("mosquitto")
@Tag("slow")
class LowerLimitsIT {

    @Test
    void aChangeSaysWhatItDrops(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Publisher publisher = Publisher.to(local)) {
            String base = """
                    local.server = "%s"
                    remotes.cloud.server = "127.0.0.1:%d"
                    bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", buffer_pool_size = 1, pool_size = 1 }
                    queues.declare.jobs { topic_filter = "a/#", is_lastvalue = false }
                    queues.listener.port = %d
                    """.formatted(local.address(), Ports.free(), Ports.free());
            ServiceProcess.Builder builder = ServiceProcess.builder("lower-limits", directory.resolve("data"))
                    .config(base);
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.queues()
                        .createRegular(
                                "rest",
                                "a/#",
                                "\"limits\": {\"max_message_count\": 1500}, \"dead_letter_limits\": true");
                List.of("jobs", "rest").forEach(service.queues()::awaitConnected);
                local.awaitSubscribed("up");
                publisher.payloadBytes(1_000).publishEach(1_000, 1, "a/1", "a/2");
                service.status().await("up", stats -> stats.queued() == 2_000);
                service.queues().await("jobs", counts -> counts.messages() == 2_000);

                assertThat(losses(service, base + "bridges.up.queue { max_age = 1h, max_total_bytes = 5MB }"))
                        .isEmpty();
                assertThat(
                                losses(
                                        service,
                                        base
                                                + "remotes.hq.server = \"127.0.0.1:1\", bridges.up { source = hq, deadline = 30s }"))
                        .anyMatch(loss ->
                                loss.contains("dead-letters about 2000 of its 2000 queued messages (deadline)"));
                assertThat(losses(service, base + "bridges.up { strip_prefix = a/, remote_topic = \"${topic.2}\" }"))
                        .singleElement()
                        .asString()
                        .contains("about 2000 of its 2000 queued messages (remote_topic, strip_prefix)");
                assertThat(
                                losses(
                                        service,
                                        base
                                                + "bridges.up.queue.keep = latest, queues.declare.jobs.limits.max_message_count = 50"))
                        .containsExactly(
                                "Bridge up: this change drops about 1998 of its 2000 queued messages (queue.keep)",
                                "Queue jobs: this change drops about 1950 of its 2000 queued messages (limits.max_message_count)");
                assertThat(
                                losses(
                                        service,
                                        base
                                                + "bridges.up.queue.max_age = 1ms, queues.declare.jobs.data_retention_period = 1ms"))
                        .hasSize(2)
                        .allMatch(loss -> loss.contains("about 2000 of"));
                assertThat(losses(
                                service,
                                base + "queues.declare.jobs { group_levels = 2, limits.max_group_message_count = 10 }"))
                        .singleElement()
                        .asString()
                        .contains("about 1980 of");
                await().untilAsserted(() -> assertThat(service.queues()
                                .send(
                                        "PATCH",
                                        "/queue/rest?dry_run=true",
                                        "{\"dead_letter_bytes\": 0, \"dead_letter_limits\": false}")
                                .body())
                        .contains("Queue rest: this change drops about 500 of its 500 dead letters"));
                assertThat(service.log()).doesNotContain("this change");

                String smaller = base + "bridges.up.queue.max_total_bytes = 200KB";
                String sentence = losses(service, smaller).get(0);
                builder.config(smaller);
                await().until(() -> service.log().contains(sentence));
                publisher.publish("a/1", 1);
                long forecast = Long.parseLong(sentence.replaceAll(".*about (\\d+) .*", "$1"));
                service.status().await("up", stats -> Math.abs(2_000 - forecast - stats.queued()) < 40);
                await().until(() ->
                        service.bridge("up").path("status_reason").asString().startsWith("Messages were lost"));
            }
        }
    }

    private static List<String> losses(ServiceProcess service, String configuration) {
        JsonNode plan = ServiceProcess.parse(
                service.queues().send("PUT", "/plugin_api/emqx_bridge_mqtt_dq/config?dry_run=true", configuration));
        return plan.required("losses").valueStream().map(JsonNode::asString).toList();
    }
}
