package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.nio.file.Path;
import java.util.Random;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Needs the right to mount a file system; skipped without. */
@RequiresPrograms("mosquitto")
@Tag("slow")
class SharedVolumeIT {

    @Test
    void aForgottenQueueStopsOnlyItself(@TempDir Path volume) throws Exception {
        assumeTrue(
                Programs.succeeds("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", volume.toString()),
                "cannot mount a tmpfs here");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local);
                ServiceProcess service = ServiceProcess.builder("shared-volume", volume.resolve("data"))
                        .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                        queues.declare.forgotten { topic_filter = "q/#", is_lastvalue = false }
                        queues.listener.port = %d
                        """.formatted(local.address(), remote.address(), Ports.free()))
                        .start()
                        .awaitReady()) {
            service.queues().awaitConnected("forgotten");
            service.status().awaitOk("up");
            Random random = new Random(1);
            for (int i = 0; i < 4_400; i++) {
                // Text would be compressed, and never fill the volume.
                byte[] picture = new byte[50_000];
                random.nextBytes(picture);
                publisher.publish("q/x", picture, 1, false, new MqttProperties());
            }
            await().until(() ->
                    service.queues().send("GET", "/queue/forgotten", "").body().contains("is full"));

            // More than the free space, so the bridge has to reuse it.
            publisher.payloadBytes(3_000).publishEach(5_000, 1, "a/1", "a/2", "a/3", "a/4");

            assertThat(cloud.awaitDistinct(20_000).outOfOrder()).isEmpty();
            service.status().awaitOk("up");
            JsonNode queue = ServiceProcess.parse(service.queues().send("GET", "/queue/forgotten", ""));
            assertThat(queue.at("/stats/problem").asString()).contains("the space is held by queue forgotten (1");
            assertThat(queue.at("/stats/dropped").asLong()).isZero();
        } finally {
            Programs.succeeds("umount", volume.toString());
        }
    }
}
