package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Devices that each have a queue of their own. */
@Tag("slow")
class ManyQueuesIT {

    private static final int DEVICES = 150;
    private static final String AUTO_CREATE =
            "enable = true, auto_create { regular = true, lastvalue = false }, max_queue_count = " + DEVICES;

    @TempDir
    Path directory;

    @Test
    void eachGrantedDeviceReceivesItsCommandAndTheOneOverTheLimitIsRefused() {
        List<WireClient> devices = new ArrayList<>();
        try (Mosquitto local = Mosquitto.started();
                QueueNode node = QueueNode.started("many", directory, local.address(), AUTO_CREATE);
                Publisher publisher = Publisher.to(local);
                WireClient late = WireClient.mqtt5(node.awaitListener(), "late")) {
            IntStream.range(0, DEVICES).forEach(i -> devices.add(WireClient.mqtt5(node.listenerPort(), "d" + i)));
            IntStream.range(0, DEVICES).forEach(i -> sendSubscribe(devices.get(i), i));
            for (int i = 0; i < DEVICES; i++) {
                assertThat(subackCode(devices.get(i))).isEqualTo(1);
                publisher.publish("cmd/" + i, 1);
            }
            for (int i = 0; i < DEVICES; i++) {
                assertThat(devices.get(i).nextPublish().variableHeader().topicName())
                        .isEqualTo("cmd/" + i);
            }

            assertThat(late.subscribe("$queue/late/cmd/late", "$queue/late")
                            .payload()
                            .reasonCodes())
                    .containsExactly(0x97, 1);
            assertThat(node.process().get("/status").body()).contains("max_queue_count is " + DEVICES);
            node.terminate();
            assertThat(VersionedProperties.read(
                                    new DiskCatalog(directory.resolve("many")), "queue-sessions.properties", 3)
                            .properties()
                            .values())
                    .hasSize(DEVICES)
                    .allSatisfy(entry -> assertThat(entry).asString().doesNotContain("\n? "));
        } finally {
            devices.forEach(WireClient::close);
        }
    }

    @Test
    void queuesThatWereCreatedOneByOneSurviveAKill() {
        Path additions = directory.resolve("killed/message_queues/registry.json.added");
        try (Mosquitto local = Mosquitto.started()) {
            try (QueueNode node = QueueNode.started("killed", directory, local.address(), AUTO_CREATE)) {
                int port = node.awaitListener();
                for (int i = 0; i < 105; i++) {
                    try (WireClient next = WireClient.mqtt5(port, "d" + i)) {
                        sendSubscribe(next, i);
                        assertThat(subackCode(next)).isEqualTo(1);
                    }
                }
                node.process().kill();
            }
            assertThat(additions).exists();
            Publisher.publishAll(local, 1, 1, "cmd/104");

            try (QueueNode node = QueueNode.started("killed", directory, local.address(), AUTO_CREATE);
                    WireClient device = WireClient.mqtt5(node.awaitListener(), "d104")) {
                device.subscribe("$queue/d104");
                assertThat(device.nextPublish().variableHeader().topicName()).isEqualTo("cmd/104");

                node.process().queues().send("DELETE", "/queue/d0", "");
                assertThat(additions).doesNotExist();
                assertThat(additions.resolveSibling("registry.json")).content().contains("cmd/104");
            }
        }
    }

    @Test
    void aQueueIsNotGrantedUntilItsBrokerHasConfirmedIt() {
        try (Mosquitto local = Mosquitto.builder().build();
                QueueNode node = QueueNode.started("unconfirmed", directory, local.address(), AUTO_CREATE);
                WireClient device = WireClient.mqtt5(node.awaitListener(), "d")) {
            sendSubscribe(device, 0);
            Awaitility.await()
                    .atMost(QueueAutoCreator.TIMEOUT.multipliedBy(2))
                    .until(() -> node.process().get("/status").body().contains("has not confirmed it"));
            assertThat(subackCode(device)).isEqualTo(0x80);

            sendSubscribe(device, 0);
            device.ping();
            local.start();

            assertThat(subackCode(device)).isEqualTo(1);
            Publisher.publishAll(local, 1, 1, "cmd/0");
            assertThat(device.nextPublish().variableHeader().topicName()).isEqualTo("cmd/0");
        }
    }

    @Test
    void startsWithAHistoryThatExceedsTheHeap() throws IOException {
        Path history = Files.createDirectories(directory.resolve("charts/queue-history"));
        long now = Instant.now().getEpochSecond() / 60;
        try (Writer file = Files.newBufferedWriter(history.resolve(LocalDate.now(ZoneOffset.UTC) + ".csv"))) {
            for (long minute = now - 24 * 60; minute < now; minute++) {
                for (int queue = 0; queue < 2_000; queue++) {
                    file.write(minute + ",device-" + queue + "," + queue + ",0,0,0,ok\n");
                }
            }
        }
        try (QueueNode node = QueueNode.starting(
                "charts",
                directory,
                "127.0.0.1:" + Ports.free(),
                "declare.device-7.topic_filter = t",
                service -> service.jvmOption("-Xmx80m"))) {
            node.process().awaitReady();

            assertThat(node.queues().send("GET", "/queue/device-7/history", "").body())
                    .contains("7,".repeat(1_400));
        }
    }

    private static void sendSubscribe(WireClient device, int number) {
        device.sendSubscribe(
                MqttProperties.NO_PROPERTIES,
                MqttSubscriptionOption.onlyFromQos(MqttQoS.AT_LEAST_ONCE),
                "$queue/d" + number + "/cmd/" + number);
    }

    private static int subackCode(WireClient device) {
        return ((MqttSubAckMessage) device.next(MqttMessageType.SUBACK))
                .payload()
                .reasonCodes()
                .get(0);
    }
}
