package dev.mqttdq.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Retained messages across outages, with the service as a process between two mosquitto brokers. A topic that ends in
 * {@code z} is retained last, so its copy marks the end of a restore.
 */
@Tag("slow")
class RetainedStateIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Mosquitto local = Mosquitto.started();
    private final Mosquitto cloud = Mosquitto.started();
    private final TcpProxy link = TcpProxy.to(cloud);

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        link.close();
        cloud.close();
        local.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "all"})
    void aCopyNeitherReplacesNorFollowsANewerMessage(String keep) {
        retain(local, 1, "old", "state/a", "state/b", "state/z");
        try (Subscriber seen = Subscriber.to(cloud, "#");
                ServiceProcess service = start("""
                        local { server = "%s", retain_handling = 1 }
                        remotes.cloud.server = "%s"
                        bridges.up {
                          remote = cloud, proto_ver = v5, filter_topic = "state/#", remote_topic = "${topic}"
                          restore_retained = true, queue.keep = %s, pool_size = 1, buffer_pool_size = 1
                        }
                        """.formatted(local.address(), link.address(), keep))) {
            awaitValues(seen, "state/z", "old");
            interrupt(service, "up");
            publish(local, 1, false, "new", "state/a");
            service.status().await("up", stats -> stats.enqueue() >= 4);
            link.accept();

            awaitValues(seen, "state/z", "old", "old");
            assertThat(values(seen, "state/a")).containsExactly("old", "new");
            assertThat(values(seen, "state/b")).containsExactly("old", "old");
        }
    }

    /** At QoS 0 the cloud keeps nothing for the session, so only its retained message has the change. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTwoWayBridgeDoesNotRevertTheRemotesValue(int qos) {
        retain(local, 1, "old", "shared/a", "shared/b", "shared/z");
        try (Subscriber inCloud = Subscriber.to(cloud, "#");
                Subscriber atSite = Subscriber.to(local, "#");
                ServiceProcess service = start("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges {
                          up {
                            remote = cloud, proto_ver = v5, site = s1, filter_topic = "shared/#", remote_topic = "${topic}"
                            restore_retained = true, pool_size = 1, buffer_pool_size = 1
                          }
                          down {
                            source = cloud, remote = local, proto_ver = v5, site = s1
                            filter_topic = "shared/#", remote_topic = "${topic}"
                          }
                        }
                        """.formatted(local.address(), link.address()))) {
            awaitValues(inCloud, "shared/z", "old");
            interrupt(service, "up");
            retain(cloud, qos, "from the cloud", "shared/a");
            retain(local, 1, "from the site", "shared/b");
            link.accept();

            awaitValues(inCloud, "shared/z", "old", "old");
            assertThat(values(inCloud, "shared/a")).containsExactly("old", "from the cloud");
            assertThat(values(inCloud, "shared/b")).endsWith("from the site");
            assertThat(values(atSite, "shared/a")).endsWith("from the cloud");
            assertThat(values(atSite, "shared/b")).endsWith("from the site");
        }
    }

    @Test
    void anImportedBridgeKeepsStateThroughAnOutageAndALocalRestart() throws IOException {
        retain(cloud, 0, "old", "config/a", "shared/a");
        retain(local, 0, "site", "shared/z");
        try (Subscriber inCloud = Subscriber.to(cloud, "#");
                ServiceProcess service = start(imported("topic config/# in", "topic shared/# both"))) {
            try (Subscriber atSite = Subscriber.to(local, "#")) {
                awaitValues(inCloud, "shared/z", "site");
                awaitValues(atSite, "config/a", "old");
                interrupt(service, "cloud-out");
                retain(cloud, 0, "new", "config/a", "shared/a");
                link.accept();

                awaitValues(inCloud, "shared/z", "site", "site");
                awaitValues(atSite, "config/a", "old", "new");
                awaitValues(atSite, "shared/a", "old", "new");
                assertThat(values(inCloud, "shared/a")).doesNotContainSubsequence("new", "old");
            }

            local.kill();
            local.start();

            try (Subscriber atSite = Subscriber.to(local, "#")) {
                awaitValues(atSite, "config/a", "new");
                awaitValues(atSite, "shared/a", "new");
                awaitValues(atSite, "shared/z", "site");
            }
        }
    }

    /** mosquitto closes the connection on a filter with more than 200 levels. */
    @Test
    void aFilterThatClosesTheConnectionReplaysNoCommandAndIsNamed() {
        retain(cloud, 1, "open", "cmd/door");
        try (Subscriber atSite = Subscriber.to(local, "#");
                ServiceProcess service = start("""
                        local.server = "%s"
                        remotes.cloud { server = "%s", clientid = pump-17, proto_ver = v4, retain_handling = 1 }
                        bridges {
                          up { remote = cloud, filter_topic = "up/#", remote_topic = "${topic}" }
                          down { source = cloud, remote = local, filter_topic = ["cmd/#", "%s#"], remote_topic = "${topic}" }
                        }
                        """.formatted(local.address(), link.address(), "x/".repeat(210)))) {
            service.status()
                    .await("down", stats -> String.valueOf(stats.reason()).contains("closes the connection"));
            service.status().awaitOk("up");
            publish(cloud, 1, false, "close", "cmd/door");

            // The first close can duplicate the message in flight, so the broker's log has to show that there was no
            // replay.
            await().atMost(PATIENCE).until(() -> values(atSite, "cmd/door").contains("close"));
            assertThat(cloud.log()).containsOnlyOnce("cmd/# (QoS");
            assertThat(service.log()).doesNotContain("same client ID");
        }
    }

    private ServiceProcess start(String config) {
        return ServiceProcess.builder("retained", directory.resolve("data"))
                .config(config)
                .start()
                .awaitReady();
    }

    private String imported(String... topics) throws IOException {
        Path file = Files.writeString(
                directory.resolve("mosquitto.conf"),
                "listener %d%nconnection cloud%naddress %s%n%s%n"
                        .formatted(local.port(), link.address(), String.join("\n", topics)));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(out, true, UTF_8);
        assertThat(new CommandLine(InputStream.nullInputStream(), print, print, name -> null)
                        .run("import", file.toString()))
                .isZero();
        return out.toString(UTF_8).replace("localhost", "127.0.0.1");
    }

    private void interrupt(ServiceProcess service, String bridge) {
        service.status().await(bridge, stats -> stats.enqueue() == stats.dequeue());
        link.refuse();
        service.status().await(bridge, stats -> stats.status().equals("disconnected"));
    }

    private static void retain(Mosquitto broker, int qos, String value, String... topics) {
        publish(broker, qos, true, value, topics);
    }

    private static void publish(Mosquitto broker, int qos, boolean retain, String value, String... topics) {
        try (Publisher publisher = Publisher.to(broker)) {
            for (String topic : topics) {
                publisher.publish(topic, value.getBytes(UTF_8), qos, retain, new MqttProperties());
            }
            // Its acknowledgement shows that the broker has processed the QoS 0 messages before it.
            publisher.publish("barrier", 1);
            publisher.awaitAcknowledged();
        }
    }

    private static void awaitValues(Subscriber subscriber, String topic, String... expected) {
        await(topic)
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(values(subscriber, topic)).containsExactly(expected));
    }

    private static List<String> values(Subscriber subscriber, String topic) {
        return subscriber.log().arrivals().stream()
                .filter(arrival -> arrival.topic().equals(topic))
                .map(Arrival::text)
                .toList();
    }
}
