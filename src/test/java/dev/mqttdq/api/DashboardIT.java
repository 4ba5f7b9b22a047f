package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueuesApi;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Evaluates the dashboard's tiles and the alert rules on the series of queues with real faults. */
@RequiresPrograms({"promtool", "mosquitto"})
@Tag("slow")
class DashboardIT {

    private static final String CONFIGURATION = """
            local.server = "%s"
            remotes.cloud.server = "%1$s"
            bridges.up { remote = cloud, filter_topic = "up/#", remote_topic = "cloud/${topic}" }
            queues.declare {
              small { topic_filter = "d/#", limits.max_message_count = 1 }
              dead { topic_filter = "d/#", limits.max_message_count = 1, dead_letter_limits = true }
              stuck { topic_filter = "d/#", max_deliveries = -1 }
              brief { topic_filter = "d/#", group_levels = 2, data_retention_period = 1s }
              cancelled { topic_filter = "d/#", group_levels = 2 }
            }
            listener { port = %2$s, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
            """;

    @Test
    void tilesAgreeWithTheStatusAndEndWithTheService(@TempDir Path directory) throws Exception {
        int port = Ports.free();
        AlertStory story;
        try (Mosquitto local = Mosquitto.started();
                ServiceProcess service = ServiceProcess.builder("dashboard", directory)
                        .config(CONFIGURATION.formatted(local.address(), port))
                        .start()
                        .awaitReady();
                Publisher publisher = Publisher.to(local);
                WireClient worker = WireClient.mqtt5(port, "worker")) {
            QueuesApi queues = service.queues();
            story = new AlertStory(Http.anonymous(service.managementPort()));
            story.lasts(
                    61,
                    now -> total(now, "queue_local_connected") == 5
                            && total(now, "queue_degraded") == 0
                            && total(now, "bridge_local_connected") == 1);
            story.expectTiles("Instances down", 0);
            story.expectTiles("Queues with a problem", 0);

            publisher.publishEach(3, 1, "d/pump-3");
            queues.await("cancelled", counts -> counts.messages() == 3);
            queues.send("DELETE", "/queue/cancelled/messages?topic=d/pump-3", "");
            worker.subscribe("$queue/stuck");
            worker.puback(worker.nextPublish(), 0x80);
            story.lasts(
                    1,
                    now -> total(now, "queue_stalled") == 1
                            && total(now, "queue_too_old_total") == 3
                            && total(now, "queue_deleted_total") == 3);
            assertThat(ServiceProcess.parse(queues.send("GET", "/queues", "")).findValues("problem"))
                    .hasSize(3);
            assertThat(service.log())
                    .contains(
                            "Queue brief: dropped a message because it was older than data_retention_period (latest groups: d/pump-3)");
            story.expectTiles("Queues with a problem", 3);
            story.expectTiles("Queues with a stuck consumer", 1);
            story.expectTiles("Dead letters of queues", 2);
            story.expectTiles("Waiting", 5);
            story.expectTiles("Dropped in the last hour", 0, 4);
            story.expectTiles("Removed by retention in the last hour", 3);

            local.kill();
            local.start();
            story.lasts(1, now -> total(now, "bridge_sessions_lost_total") == 1);
            story.expectTiles("Source sessions lost in the last hour", 1);
        }
        story.isGone(5);
        story.expectTiles("Instances down", 1);
        story.expectTilesWithoutData();

        story.assertFired(
                "MqttDqDown",
                "MqttDqQueueDropped dead",
                "MqttDqQueueDropped small",
                "MqttDqQueueRetention brief",
                "MqttDqSourceSessionLost up");
    }

    private static double total(AlertStory.Look now, String metric) {
        return now.values().keySet().stream()
                .filter(name -> name.startsWith("mqtt_dq_" + metric + "{"))
                .mapToDouble(now::at)
                .sum();
    }
}
