package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Brings a service into the trouble that the alert rules are about, and has Prometheus judge by what it says of itself
 * meanwhile. Each look at it stands for five minutes. What takes a slow disk, or a quarter of an hour of somebody who
 * hangs, stands in {@code grafana/alerts.test.yaml} alone.
 */
@RequiresPrograms({"promtool", "mosquitto"})
@Tag("slow")
class AlertsIT {

    private static final int NOT_AUTHORIZED = 0x87;
    private static final int MEGABYTE = 1 << 20;

    private static final String LEFT = "mqtt_dq_queue_messages{job=\"dq\",queue=\"left\"";
    private static final String PROBLEM = "mqtt_dq_queue_problem{job=\"dq\",queue=\"misunderstood\"";
    private static final String LOCAL = "mqtt_dq_bridge_local_connected{job=\"dq\",bridge=\"refused\"";
    private static final String QUEUE_LOCAL = "mqtt_dq_queue_local_connected{job=\"dq\",queue=\"left\"";
    private static final String ERROR = "emqx_bridge_mqtt_dq_bridge_status{job=\"dq\",bridge=\"old\",status=\"error\"";
    private static final String REFUSED =
            "emqx_bridge_mqtt_dq_bridge_retry_reason_total{job=\"dq\",bridge=\"refused\",reason=\"reason_code\"";
    private static final String REJECTED = "mqtt_dq_config_rejected{job=\"dq\"";
    private static final String LISTENER = "mqtt_dq_listener_problem{job=\"dq\"";

    private static final String CONFIGURATION = """
            remotes {
              away { server = "127.0.0.1:1" }
              strict { server = "%s" }
            }
            bridges {
              old { remote = away, filter_topic = "old/#", remote_topic = "${topic}", buffer_pool_size = 1 }
              damaged { remote = away, filter_topic = "damaged/#", remote_topic = "${topic}", buffer_pool_size = 1 }
              full { remote = away, filter_topic = "full/#", remote_topic = "${topic}", buffer_pool_size = 1,
                     queue { seg_bytes = 1MB, max_total_bytes = 4MB, compress = false } }
              refused { remote = strict, proto_ver = v5, filter_topic = "refused/#", remote_topic = "${topic}" }
              given-up { remote = strict, proto_ver = v5, filter_topic = "given-up/#", remote_topic = "${topic}", max_publish_retries = 1 }
              paused { remote = strict, filter_topic = "paused/#", remote_topic = "${topic}" }
            }
            queues {
              declare {
                left { topic_filter = "work/#", is_lastvalue = false, limits { max_message_count = 1000 } }
                small { topic_filter = "work/#", is_lastvalue = false, limits { max_message_count = 10 } }
                misunderstood { topic_filter = "other/#", is_lastvalue = false }
              }
              listener {
                port = %d
                allow_anonymous = true
                rules = [{ allow = true, topics = ["$queue/#"] }]
                users { worker = "{noop}secret" }
              }
            }
            """;

    @TempDir
    Path directory;

    private final ScriptedPeer strict =
            ScriptedPeer.started().on(MqttMessageType.PUBLISH, Reaction.reason(NOT_AUTHORIZED));
    private final int listener = Ports.free();
    private Path volume;

    @BeforeEach
    void mount() throws Exception {

        volume = Files.createDirectory(directory.resolve("volume"));
        assumeTrue(
                Programs.succeeds("mount", "-t", "tmpfs", "-o", "size=256m", "tmpfs", volume.toString()),
                "cannot mount a tmpfs here");
    }

    @AfterEach
    void unmount() throws Exception {
        strict.close();
        Programs.succeeds("umount", volume.toString());
    }

    @Test
    void eachFailureFiresOnlyItsOwnAlert() throws Exception {
        storeAnHourAgo("old");
        damage(storeAnHourAgo("damaged"));
        AlertStory story;
        try (Mosquitto local = Mosquitto.started();
                ConfigurableApplicationContext service = start(local)) {
            story = new AlertStory(new Http(port(service, "local.management.port")));
            Http api = new Http(port(service, "local.server.port"));
            assertThat(api.send("POST", PluginApi.BASE + "/bridges/paused/pause", "")
                            .statusCode())
                    .isEqualTo(204);
            story.lasts(5, now -> now.at(LEFT) == 0 && now.at(LISTENER) == 1 && hasStarted(now));
            configure(CONFIGURATION.formatted(strict.address(), listener));
            story.lasts(1, now -> now.at(LISTENER) == 0);
            try (Publisher publisher = Publisher.to(local);
                    WireClient consumer = WireClient.mqtt5(listener, "consumer")) {
                consumer.subscribe("$queue/misunderstood/other/some/#");
                for (int stage = 1; stage <= 8; stage++) {
                    publisher.payloadBytes(MEGABYTE / 10).publishEach(20, 1, "full/a");
                    publisher.payloadBytes(10).publishEach(1, 1, "given-up/a");
                    publisher.publishEach(100, 1, "work/a");
                    publisher.publish("refused/" + stage, 1);
                    assertThat(publisher.awaitAcknowledged()).isZero();
                    fill(10 * MEGABYTE);
                    guessPasswords(60);
                    int topics = stage;
                    story.lasts(5, now -> now.at(LEFT) == 100 * topics && now.at(REFUSED) >= topics);
                }
                configure("bridges {");
                story.lasts(5, now -> now.at(REJECTED) == 1);
                configure(CONFIGURATION.formatted(strict.address(), listener));
                story.lasts(5, now -> now.at(REJECTED) == 0 && now.at(PROBLEM) == 0);
                story.expectTiles("Unhealthy bridges", 5);
                story.expectTiles("Dead letters of bridges", 8);
                story.expectTiles("Queues with a problem", 2);
                // The silent consumer must not hide the queue's own problem.
                consumer.ping();
                fill(Integer.MAX_VALUE);
                publisher.payloadBytes(MEGABYTE).publishEach(4, 1, "old/a", "other/a");
                story.lasts(5, now -> now.at(PROBLEM) == 1 && now.at(ERROR) == 1);
            }
            Files.delete(volume.resolve("filler"));
            local.stop();
            story.lasts(5, now -> now.at(LOCAL) == 0 && now.at(QUEUE_LOCAL) == 0 && now.at(ERROR) == 0);
            story.expectTiles("Queues without their source", 3);
        }
        story.isGone(5);

        story.assertFired(
                "MqttDqBacklogOld old",
                "MqttDqBridgeDisconnected damaged",
                "MqttDqBridgeDisconnected full",
                "MqttDqBridgeDisconnected old",
                "MqttDqBridgeError old",
                "MqttDqBridgePartial given-up",
                "MqttDqBridgePartial refused",
                "MqttDqConfigRejected",
                "MqttDqDeadLetters given-up",
                "MqttDqDiskAlmostFull full",
                "MqttDqDiskHalfFull full",
                "MqttDqDown",
                "MqttDqDropped damaged",
                "MqttDqDropped given-up",
                "MqttDqListenerDown",
                "MqttDqListenerRefusesLogins",
                "MqttDqLocalDisconnected damaged",
                "MqttDqLocalDisconnected full",
                "MqttDqLocalDisconnected given-up",
                "MqttDqLocalDisconnected old",
                "MqttDqLocalDisconnected paused",
                "MqttDqLocalDisconnected refused",
                "MqttDqOverflow full",
                "MqttDqQueueAlmostFull small",
                "MqttDqQueueDropped small",
                "MqttDqQueueFills left",
                "MqttDqQueueLocalDisconnected left",
                "MqttDqQueueLocalDisconnected misunderstood",
                "MqttDqQueueLocalDisconnected small",
                "MqttDqQueueProblem misunderstood",
                "MqttDqQueueSilent misunderstood",
                "MqttDqRemoteRefuses refused",
                "MqttDqVolumeFills");
    }

    private ConfigurableApplicationContext start(Mosquitto local) throws IOException {
        // Only a start leaves the listener closed; a reload with a busy port is rejected.
        configure(CONFIGURATION.formatted(strict.address(), local.port()));
        return SpringApplication.run(
                MqttDqApplication.class,
                "--server.port=0",
                "--management.server.port=0",
                "--spring.security.user.name=" + ApiTest.USER,
                "--spring.security.user.password=" + ApiTest.PASSWORD,
                "--spring.cloud.kubernetes.enabled=false",
                "--mqtt-dq.data-dir=" + volume,
                "--mqtt-dq.config-file=" + directory.resolve("bridges.conf"),
                "--mqtt-dq.local.server=" + local.address());
    }

    private static boolean hasStarted(AlertStory.Look now) {
        return now.at(LOCAL) == 1
                && now.values().keySet().stream()
                        .allMatch(name -> name.contains("_local_connected{")
                                ? now.at(name) == 1
                                : !name.contains("status=\"error\"") || now.at(name) == 0);
    }

    private static int port(ConfigurableApplicationContext service, String property) {
        return service.getEnvironment().getRequiredProperty(property, Integer.class);
    }

    private void configure(String text) throws IOException {
        Path next = Files.writeString(directory.resolve("next"), text);
        Files.move(next, directory.resolve("bridges.conf"), StandardCopyOption.REPLACE_EXISTING);
    }

    /** Has the only partition of a bridge hold ten messages; where it lies. */
    private Path storeAnHourAgo(String bridge) {
        Path queues = volume.resolve("emqx_bridge_mqtt_dq");
        InstantSource clock = InstantSource.fixed(Instant.now().minus(Duration.ofHours(1)));
        try (RemoteSide side =
                RemoteSide.opened(BridgeSettingsBuilder.to(1).name(bridge).build(queues), clock)) {
            side.appendEach(bridge + "/a", 0, 10, Qos.AT_LEAST_ONCE);
        }
        return queues.resolve(bridge).resolve("0");
    }

    private static void damage(Path partition) throws IOException {
        try (Stream<Path> files = Files.list(partition)) {
            for (Path segment :
                    files.filter(file -> file.toString().endsWith(".seg")).toList()) {
                Files.write(segment, new byte[(int) Files.size(segment)]);
            }
        }
    }

    /** Others fill the volume as well, at most to the brim. */
    private void fill(int bytes) throws IOException {
        try (OutputStream out =
                Files.newOutputStream(volume.resolve("filler"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (int written = 0; written < bytes; written += MEGABYTE / 16) {
                out.write(new byte[MEGABYTE / 16]);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left");
        }
    }

    /** All at once, for each is answered late. */
    private void guessPasswords(int times) {
        List<WireClient> clients =
                Stream.generate(() -> WireClient.open(listener)).limit(times).toList();
        clients.forEach(client -> client.sendConnect(connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                .clientId("guessing")
                .hasUser(true)
                .username("worker")
                .hasPassword(true)
                .password("wrong".getBytes(StandardCharsets.UTF_8))));
        clients.forEach(WireClient::next);
        clients.forEach(WireClient::close);
    }
}
