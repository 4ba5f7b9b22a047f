package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * With the Kafka engine, the sites outlive every instance, and the traffic views work at an instance that is not the
 * owner.
 */
@Tag("system")
@RequiresPrograms("mosquitto")
@Tag("kafka")
class KafkaFleetIT {

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir
    Path directory;

    @Test
    void anyInstanceShowsTheSitesAndTheTraffic() {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Publisher site = Publisher.to(remote)) {
            try (ServiceProcess first = start("a", local, remote);
                    ServiceProcess second = start("b", local, remote)) {
                site.publish(
                        "mqtt-dq/plant",
                        SiteTableTest.report(Instant.now(), "ok", 42, 1).getBytes(StandardCharsets.UTF_8),
                        1,
                        true,
                        new MqttProperties());
                for (ServiceProcess instance : List.of(first, second)) {
                    awaitSite(instance, "ok");
                    // Repeated, because a takeover can interrupt any round.
                    await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
                        instance.json("/bridges/up/top");
                        String tail = "/bridges/up/tail?cursor="
                                + instance.json("/bridges/up/tail")
                                        .path("cursor")
                                        .asString();
                        Publisher.publishAll(local, 1, 1, "t/1");
                        await().atMost(Duration.ofSeconds(5))
                                .until(() ->
                                        !instance.json(tail).path("messages").isEmpty());
                        assertThat(instance.json("/bridges/up/top")
                                        .at("/topics/0/topic")
                                        .asString())
                                .isEqualTo("t/1");
                    });
                }
            }
            site.publish(
                    "mqtt-dq/plant",
                    "{\"state\":\"offline\"}".getBytes(StandardCharsets.UTF_8),
                    1,
                    true,
                    new MqttProperties());

            try (ServiceProcess third = start("c", local, remote)) {
                assertThat(awaitSite(third, "offline").path("waiting").asLong(0))
                        .isEqualTo(42);
            }
        }
    }

    private static JsonNode awaitSite(ServiceProcess instance, String status) {
        return await().atMost(PATIENCE)
                .until(
                        () -> instance.json("/fleet").at("/sites/0"),
                        site -> site.path("status").asString("").equals(status));
    }

    private ServiceProcess start(String node, Mosquitto local, Mosquitto remote) {
        ServiceProcess.Builder builder = ServiceProcess.builder("kafka-fleet-" + node, directory.resolve(node))
                .inside()
                .config("""
                local.server = "%s"
                remotes.cloud.server = "%s"
                bridges.up { remote = cloud, filter_topic = "t/#", remote_topic = "${topic}" }
                fleet.source = cloud
                """.formatted(local.address(), remote.address()));
        KafkaCluster.shared().configure(builder, "fleet", node);
        return builder.start().awaitReady();
    }
}
