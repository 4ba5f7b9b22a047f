package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.OrderKey;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sender of 0.16.0 sends an alarm twice: early as a preview, and then at its position. */
@RequiresPrograms("mosquitto")
@Tag("system")
@Tag("upgrades")
class BatchPreviewIT {

    private static final String WITH_PREVIEWS = "a3a22b82";
    private static final int READINGS = 1_500;
    private static final String RECEIVER = """
            local.server = "%s"
            remotes.cloud.server = "%s"
            bridges.sites {
              source = cloud, remote = local, unbatch = true, filter_topic = batches, strip_prefix = "batches/"
              remote_topic = "%s/${topic}", batch.listen_only = %s, buffer_pool_size = 1
            }
            """;

    @Test
    void aReceiverIgnoresPreviewsAndKeepsThoseFromBeforeItsUpgrade(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                TcpProxy link = TcpProxy.to(cloud);
                Subscriber current = Subscriber.to(local, "current/#");
                Subscriber upgraded = Subscriber.to(local, "upgraded/#");
                ServiceProcess hub = ServiceProcess.builder("previews-hub", directory.resolve("hub"))
                        .packaged()
                        .config(RECEIVER.formatted(local.address(), cloud.address(), "current", true))
                        .start();
                ServiceProcess site = ServiceProcess.builder("previews-site", directory.resolve("site"))
                        .release(WITH_PREVIEWS)
                        .config("""
                                local.server = "%s"
                                remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                                bridges.up {
                                  remote = cloud, filter_topic = "d/#", max_publish_rate = 2
                                  batch { topic = batches, receipts = true, max_bytes = 1KB }
                                }
                                """.formatted(local.address(), link.address()))
                        .start()) {
            ServiceProcess.Builder oldHub = ServiceProcess.builder("previews-old-hub", directory.resolve("old-hub"))
                    .config(RECEIVER.formatted(local.address(), cloud.address(), "upgraded", false));
            try (ServiceProcess before = oldHub.release(WITH_PREVIEWS).start()) {
                before.awaitReady().status().awaitOk("sites");
                hub.awaitReady().status().awaitOk("sites");
                site.awaitReady().status().awaitOk("up");
                link.refuse();
                Publisher.publishAll(local, READINGS, 1, "d/reading");
                Publisher.publishAll(local, 1, 1, alarmOnThePartitionOf("d/reading"));
                site.status().await("up", stats -> stats.enqueue() == READINGS + 1);
                link.accept();
                await().until(() -> placeOfAlarm(upgraded.log()) >= 0);
                before.terminate();
            }
            assertThat(upgraded.log().size()).isLessThan(READINGS);

            try (ServiceProcess after = oldHub.packaged().start().awaitReady()) {
                site.status().await("up", stats -> stats.publish() > READINGS / 2);

                assertThat(placeOfAlarm(current.awaitDistinct(READINGS + 1))).isEqualTo(READINGS);
                upgraded.awaitDistinct(READINGS + 1);
                site.status().awaitClosed("up");
                assertThat(after.status().awaitClosed("sites").drop()).isZero();
                assertThat(upgraded.log().arrivals())
                        .filteredOn(arrival -> arrival.topic().contains("alarm"))
                        .hasSize(1);
            }
        }
    }

    /** On another partition, it would not wait for the readings anyway. */
    private static String alarmOnThePartitionOf(String topic) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> "d/alarm" + number)
                .filter(alarm -> OrderKey.partition(alarm, 4) == OrderKey.partition(topic, 4))
                .findFirst()
                .orElseThrow();
    }

    private static int placeOfAlarm(MessageLog log) {
        return log.arrivals().stream()
                .map(Arrival::topic)
                .map(topic -> topic.contains("alarm"))
                .toList()
                .indexOf(true);
    }
}
