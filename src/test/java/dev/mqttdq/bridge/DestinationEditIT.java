package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Edits the destination of a bridge under QoS 0 traffic, which a stock mosquitto queues for no absent client. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class DestinationEditIT {

    private static final String SETTINGS = """
            local.server = "%s"
            remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;

    private static final List<String> EDITS = List.of(
            "remotes.cloud { username = site, password = secret%d }",
            "bridges.up.max_inflight = 1%d", "bridges.up.keepalive_s = 1%d");

    @TempDir
    Path directory;

    @Test
    @Tag("ci")
    void thirtyEditsLoseNothing() {
        editUnderTraffic(ServiceProcess.builder("edits", directory.resolve("data")));
    }

    @Test
    @Tag("system")
    @Tag("kafka")
    void thirtyEditsLoseNothingOnKafka() {
        ServiceProcess.Builder builder = ServiceProcess.builder("kafka-edits", directory.resolve("data"));
        KafkaCluster.shared().configure(builder, "destination-edits", "node");
        editUnderTraffic(builder);
    }

    private static void editUnderTraffic(ServiceProcess.Builder builder) {
        ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
        try (Mosquitto local = stockBroker();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "data/#");
                Publisher device = Publisher.to(local);
                ServiceProcess service = builder.config(SETTINGS.formatted(local.address(), link.address()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            Future<?> publishing =
                    traffic.scheduleWithFixedDelay(() -> device.publish("data/a", 0), 0, 5, TimeUnit.MILLISECONDS);

            for (int edit = 0; edit < 30; edit++) {
                if (edit == 10) {
                    link.refuse();
                } else if (edit == 20) {
                    link.accept();
                }
                int before = device.acknowledgedCount();
                await().until(() -> device.acknowledgedCount() > before + 20);
                long generation = generation(service);
                builder.config(SETTINGS.formatted(local.address(), link.address())
                        + EDITS.get(edit % EDITS.size()).formatted(edit));
                service.managementPost("/actuator/refresh", "");
                await().until(() -> generation(service) > generation);
            }

            assertThat(publishing).isNotDone();
            traffic.shutdown();
            await().until(traffic::isTerminated);
            assertThat(device.awaitAcknowledged()).isZero();
            MessageLog arrived = cloud.awaitDistinct(device.acknowledgedCount());
            assertThat(arrived.outOfOrder()).isEmpty();
        } finally {
            traffic.shutdownNow();
        }
    }

    private static Mosquitto stockBroker() {
        Mosquitto broker = Mosquitto.builder()
                .maxInflight(20)
                .lines("max_queued_messages 1000")
                .build();
        broker.start();
        return broker;
    }

    private static long generation(ServiceProcess service) {
        return service.json("/config").required("generation").asLong();
    }
}
