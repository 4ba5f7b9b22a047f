package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The whole service beside a mosquitto with its default queue limit: messages arrive, or the status names the loss. */
class StatusOfLossIT {

    private static final int BURST = 5_000;

    @TempDir
    Path data;

    private ServiceProcess start(Mosquitto local, int remotePort, String more) {
        return ServiceProcess.builder("status-of-loss", data)
                .config("""
                local { server = "%s" }
                remotes.far { server = "127.0.0.1:%d", clientid_prefix = "site7-" }
                bridges.b { remote = far, filter_topic = "devices/#", remote_topic = "${topic}" }
                %s
                """.formatted(local.address(), remotePort, more))
                .start()
                .awaitReady();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void survivesABurstAndReportsBrokerDropsAndALostSession() throws Exception {
        try (Mosquitto local = Mosquitto.builder()
                        .lines("max_queued_messages 1000", "sys_interval 1")
                        .build();
                ScriptedPeer remote = ScriptedPeer.started()) {
            local.start();
            try (ServiceProcess service = start(
                            local,
                            remote.port(),
                            "notify.at = [far], queues.declare.q.topic_filter = q, queues.listener.port = "
                                    + Ports.free());
                    LoadClient publisher = new LoadClient(local.port(), "publisher")) {
                service.status().awaitOk("b");
                service.freeze();
                publisher.publish(BURST, 1, 16);
                service.thaw();
                service.status().await("b", stats -> stats.publish() == BURST);
                assertThat(remote.received(CONNECT))
                        .anyMatch(packet ->
                                packet.connect().payload().clientIdentifier().startsWith("site7-status-"));

                // The counter covers all clients, so an abandoned session makes it grow.
                LocalSide.at(local.port())
                        .filter("devices/#")
                        .start(new MemoryQueue())
                        .awaitSubscribed()
                        .close();
                publisher.publish(BURST, 1, 16);
                service.status()
                        .await("b", stats -> String.valueOf(stats.reason()).contains("the local broker dropped"));
                assertThat(service.json("/bridges").findValue("advice").asString())
                        .contains("max_queued_messages");

                local.stop();
                local.start();
                assertThat(service.status()
                                .await(
                                        "b",
                                        stats -> String.valueOf(stats.reason()).contains("no longer has the session"))
                                .status())
                        .isEqualTo("partial");
                assertThat(service.json("/bridges").findValue("sessions_lost").asInt())
                        .isOne();
                await().untilAsserted(() -> assertThat(
                                service.management("/actuator/prometheus").body())
                        .containsPattern("mqtt_dq_queue_problem.*} 1"));
            }
        }
    }

    @Test
    @Tag("system")
    void deliversALargeMessageOverASlowLinkWithDefaultSettings() throws Exception {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                EmulatedLink link =
                        new EmulatedLink(remote.port(), 64_000, Duration.ofMillis(600), Duration.ofSeconds(1));
                ServiceProcess service = start(local, link.port(), "");
                LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            service.status().awaitOk("b");
            publisher.publish(1, 1, 600_000);
            // Longer than a stall would take to show.
            await().atMost(Duration.ofMinutes(2)).until(() -> link.bytesDelivered() > 400_000);
            assertThat(service.status().bridge("b").status()).isEqualTo("ok");
            await().atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> service.status().bridge("b").publish() == 1);
            assertThat(link.bytesDelivered()).isLessThan(610_000);
        }
    }
}
