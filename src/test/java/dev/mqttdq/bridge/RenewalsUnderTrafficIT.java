package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The service forwards in both directions, with each QoS, over a link with a round trip of 100 ms. */
@Tag("slow")
class RenewalsUnderTrafficIT {

    private static final int RENEWALS = 10;
    private static final int TOPICS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** About 200 messages per second in each direction. */
    private static final Duration ROUND = Duration.ofMillis(30);

    private int rounds;

    @Test
    void tenRenewalsLoseAndRepeatNothing(@TempDir Path directory) throws IOException {
        Path password = Files.writeString(directory.resolve("password"), "first");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = started(Mosquitto.builder().maxInflight(100).lines("queue_qos0_messages true"));
                TcpProxy uplink = TcpProxy.to(cloud);
                TcpProxy downlink = TcpProxy.to(cloud);
                ServiceProcess service = ServiceProcess.builder("renewals", directory.resolve("data"))
                        .config("""
                                local.server = "%1$s"
                                remotes.to { server = "%2$s", username = site, password_file = "%4$s" }
                                remotes.from { server = "%3$s", username = site, password_file = "%4$s", watch_drops = false }
                                bridges.up { remote = to, filter_topic = "data/#", remote_topic = "${topic}" }
                                bridges.down { source = from, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
                                """.formatted(local.address(), uplink.address(), downlink.address(), password))
                        .start()
                        .awaitReady();
                Subscriber readings = Subscriber.to(cloud, "data/#");
                Subscriber commands = Subscriber.to(local, "cmd/#");
                Publisher sensor = Publisher.to(local);
                Publisher operator = Publisher.to(cloud)) {
            service.status().awaitOk("up");
            service.status().awaitOk("down");
            uplink.delay(Duration.ofMillis(50));
            downlink.delay(Duration.ofMillis(50));

            for (int renewal = 0; renewal < RENEWALS; renewal++) {
                int toDestination = uplink.connections();
                int toSource = downlink.connections();
                Files.writeString(password, "renewal " + renewal);
                publishUntil(
                        sensor,
                        operator,
                        () -> uplink.connections() > toDestination && downlink.connections() > toSource);
            }
            // The resent messages of the last reconnect arrive before these.
            int last = rounds + 30;
            publishUntil(sensor, operator, () -> rounds >= last);

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertCompleteAndInOrder(readings.log());
                assertCompleteAndInOrder(commands.log());
            });
        }
    }

    private static Mosquitto started(Mosquitto.Builder builder) {
        Mosquitto broker = builder.build();
        broker.start();
        return broker;
    }

    private void publishUntil(Publisher sensor, Publisher operator, Callable<Boolean> condition) {
        await().atMost(PATIENCE).pollInSameThread().pollInterval(ROUND).until(() -> {
            for (int topic = 0; topic < TOPICS; topic++) {
                sensor.publish("data/" + topic, topic % 3);
                operator.publish("cmd/" + topic, topic % 3);
            }
            rounds++;
            return condition.call();
        });
    }

    private void assertCompleteAndInOrder(MessageLog log) {
        assertThat(log.distinct()).isEqualTo(rounds * TOPICS);
        assertThat(log.duplicates()).isZero();
        assertThat(log.outOfOrder()).isEmpty();
    }
}
