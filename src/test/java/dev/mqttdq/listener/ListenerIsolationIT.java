package dev.mqttdq.listener;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One odd client or one blocked destination, beside ordinary devices, in the whole service. */
@Tag("slow")
class ListenerIsolationIT {

    @TempDir
    Path directory;

    private final List<WireClient> clients = new ArrayList<>();
    private DirectSite site;
    private ServiceProcess service;

    private void start(String settings, String... jvmOptions) {
        site = new DirectSite("isolation", directory, settings);
        Stream.of(jvmOptions).forEach(site.builder::jvmOption);
        service = site.builder.start().awaitReady();
    }

    @AfterEach
    void close() {
        clients.forEach(WireClient::close);
        if (service != null) {
            service.close();
            site.close();
        }
    }

    private WireClient open() {
        WireClient client = WireClient.open(site.port);
        clients.add(client);
        return client;
    }

    private WireClient connect(MqttVersion version, String clientId) {
        WireClient client = open();
        assertThat(client.connectCode(connect ->
                        connect.protocolVersion(version).clientId(clientId).keepAlive(0)))
                .isZero();
        return client;
    }

    private void assertThatADeviceIsServed(int bytes) {
        for (MqttVersion version : List.of(MqttVersion.MQTT_3_1_1, MqttVersion.MQTT_5)) {
            WireClient device = connect(version, "healthy");
            device.publish("devices/healthy", "x".repeat(bytes), 1, 1);
            assertThat(device.nextReply(PUBACK, 1)).isZero();
        }
    }

    private void awaitStatus(String... parts) {
        await().pollInterval(Duration.ofMillis(500))
                .untilAsserted(() ->
                        assertThat(DirectPublishingIT.run(service, "status")).contains(parts));
    }

    private void publishOnceEach(String topic) {
        for (int i = 0; i < 1_400; i++) {
            try (WireClient once = WireClient.mqtt3(site.port, "once" + i)) {
                once.publish(topic, "x".repeat(8_192), 1, 1);
            }
        }
    }

    @Test
    void anAbsentLocalBrokerHoldsOnlyItsOwnClientsAndNotForEver() {
        start("local.server = \"127.0.0.1:" + Ports.free() + "\"");
        WireClient mixed = connect(MqttVersion.MQTT_5, "mixed");
        mixed.publish("unmatched", "x", 1, 1);
        mixed.publish("devices/1", "x", 1, 2);
        publishOnceEach("unmatched");

        assertThatADeviceIsServed(8_192);

        awaitStatus("degraded", "the local broker is unreachable", "Start the broker");
        assertThat(mixed.nextReply(PUBACK, 1)).isEqualTo(0x80);
        assertThat(mixed.nextReply(PUBACK, 2)).isZero();
    }

    @Test
    void aMessageWaitsForAFrozenLocalBroker() {
        assumeTrue(Mosquitto.available());
        try (Mosquitto local = Mosquitto.started()) {
            start("local.server = \"" + local.address() + "\"");
            WireClient client = connect(MqttVersion.MQTT_5, "client");
            client.publish("unmatched", "x", 1, 1);
            assertThat(client.nextReply(PUBACK, 1)).isZero();

            local.freeze();
            client.publish("unmatched", "x", 1, 2);
            awaitStatus("the local broker is unreachable");
            local.thaw();
            assertThat(client.nextReply(PUBACK, 2)).isZero();
        }
    }

    @Test
    void aFullQueueThatWaitsLosesNothingAndHoldsOnlyItsOwnClients() {
        start("""
                bridges.small { source = listener, remote = cloud, filter_topic = "small/#", remote_topic = "devices/${topic}"
                  buffer_pool_size = 1, queue { max_total_bytes = 1MB, when_full = wait, compress = false } }
                bridges.twin { source = listener, remote = cloud, filter_topic = "small/1", remote_topic = "twin/${topic}" }
                """);
        service.status().operate("small", "pause");
        try (Publisher device = site.publisher().payloadBytes(1_000)) {
            CompletableFuture<Void> published =
                    CompletableFuture.runAsync(() -> device.publishEach(3_000, 1, "small/1"));
            awaitStatus("is full, so publishers wait");
            awaitStatus("Publishers wait: bridge small is full");
            awaitStatus("a full queue also stops bridges.twin");
            publishOnceEach("small/once");
            assertThatADeviceIsServed(8_192);
            assertThat(device.acknowledgedCount()).isLessThan(1_100);

            service.status().operate("small", "resume");

            published.join();
            assertThat(device.awaitAcknowledged()).isZero();
            await().until(() -> site.cloud.log().arrivals("devices/small/1").size() == 3_000);
            assertThat(service.status().awaitOk("small").drop()).isZero();
        }
    }

    @Test
    void unfinishedUploadsDelayNobody() {
        start("");
        for (int i = 0; i < 3; i++) {
            WireClient camera = connect(MqttVersion.MQTT_3_1_1, "camera" + i);
            // 8 MB for devices/c
            camera.sendHex("32 80808004 0009 646576696365732f63 0001");
            camera.send(new byte[40_000]);
        }

        assertThatADeviceIsServed(20_000);
        assertThatADeviceIsServed(8 << 20);

        assertThat(service.log()).doesNotContain("read timeout");
    }

    private static MqttProperties withUserProperties(MqttProperties properties, int count) {
        IntStream.range(0, count).forEach(any -> properties.add(new MqttProperties.UserProperty("k", "v")));
        return properties;
    }

    @Test
    void propertiesAndWillsFitASmallHeap() {
        start("", "-Xmx96m");
        Set<Integer> codes = new TreeSet<>();
        for (int i = 0; i < 750; i++) {
            MqttProperties properties = withUserProperties(new MqttProperties(), i < 250 ? 2_300 : 128);
            String clientId = "will" + i;
            codes.add(open().connectCode(connect -> withWill(connect, clientId).willProperties(properties)));
        }
        assertThat(codes).containsExactly(0, 0x95, 0x97);
        assertThat(open().connectCode(connect -> withWill(connect, "ordinary"))).isZero();

        List<WireClient> heavy = IntStream.range(0, 100)
                .mapToObj(i -> connect(MqttVersion.MQTT_5, "heavy" + i))
                .toList();
        service.freeze();
        for (WireClient client : heavy) {
            MqttPublishMessage packet = WireClient.publishPacket("devices/heavy", "x", 1, 1, false);
            withUserProperties(packet.variableHeader().properties(), 10_000);
            client.send(packet);
        }
        // A broker and a subscriber need far longer for these than the service does.
        site.link.refuse();
        service.thaw();

        assertThat(heavy).allMatch(client -> client.nextReplyUnderBackpressure(PUBACK, 1) == 0);
        assertThatADeviceIsServed(100);
        assertThat(service.log()).doesNotContain("OutOfMemory");
    }

    @Test
    void aMessageOnWhichTheLocalBrokerClosesHarmsNoOtherClient() {
        assumeTrue(Mosquitto.available());
        try (Mosquitto local = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(local, "good/#")) {
            start("local.server = \"" + local.address() + "\"");
            WireClient odd = connect(MqttVersion.MQTT_5, "odd");
            try (Publisher good = site.publisher()) {
                for (int id = 1; id <= 10; id++) {
                    odd.publish("odd\n", "value " + id, 1, id);
                    good.publishEach(10, 0, "good/0");
                    good.publishEach(10, 1, "good/1");
                    assertThat(odd.nextReply(PUBACK, id)).isEqualTo(0x80);
                }

                assertThat(good.awaitAcknowledged()).isZero();
                assertThat(subscriber.awaitDistinct(200).duplicates()).isZero();
            }
            awaitStatus("odd? from odd", "control characters");
        }
    }

    @Test
    void aRefusedMessageIsShownAndDuplicatesNothingWhileASkippedOnePasses() {
        start("""
                local.max_packet_size = 128KB
                bridges.up.exclude_topic = "devices/debug"
                bridges.off { source = listener, remote = cloud, filter_topic = "off/#", remote_topic = "${topic}", enable = false }
                queues.declare.keyed { source = listener, topic_filter = "keyed", key_expression = "message.headers.properties.User-Property.id" }
                """);
        WireClient device = connect(MqttVersion.MQTT_3_1_1, "device");
        device.publish("secret/1", "x", 0, 0);
        device.publish("devices/debug", "x", 1, 1);
        device.publish("off/1", "x", 1, 2);
        assertThat(device.nextReply(PUBACK, 1) + device.nextReply(PUBACK, 2)).isZero();
        awaitStatus("Status: ok");
        assertThat(service.management("/actuator/prometheus").body()).contains("listener_skipped_publishes_total 2.0");

        for (String topic : List.of("secret/1", "devices/large", "keyed")) {
            for (int attempt = 0; attempt < 5; attempt++) {
                WireClient stuck = connect(MqttVersion.MQTT_3_1_1, "stuck");
                stuck.publish("devices/before", "x", 1, 1);
                stuck.publish(topic, "x".repeat(topic.endsWith("large") ? 200_000 : 1), 1, 2);
                stuck.publish("devices/after", "x", 1, 3);
                assertThat(stuck.nextReply(PUBACK, 1)).isZero();
                assertThatThrownBy(stuck::next).hasMessageContaining("closed the connection");
            }
            awaitStatus("degraded", "refused a message for " + topic + " from stuck");
        }

        assertThat(service.status().bridge("up").enqueue()).isEqualTo(15);
        assertThat(service.management("/actuator/health/readiness").statusCode())
                .isEqualTo(200);
        open().connect(connect -> connect.clientId("silent").keepAlive(1));
        await().until(() -> service.log().contains("silent: keep-alive timeout"));
    }

    @Test
    void aRefusedClientIsAWarningAtTheDestinationsOfItsTopic() {
        start("""
                local.max_packet_size = 128KB
                queues.declare.matching { source = listener, topic_filter = "secret/#" }
                queues.declare.unrelated { source = listener, topic_filter = "jobs/#" }
                """);
        awaitStatus("Status: ok");

        connect(MqttVersion.MQTT_3_1_1, "stuck").publish("secret/1", "x", 1, 1);

        awaitStatus("degraded", "refused a message for secret/1");
        assertThat(severities("matching")).containsExactly("warning");
        assertThat(severities("unrelated")).isEmpty();
        assertThat(service.json("/status").path("status").asString()).isEqualTo("degraded");
        assertThat(service.bridge("up").path("status").asString()).isEqualTo("ok");

        connect(MqttVersion.MQTT_5, "large").publish("devices/large", "x".repeat(200_000), 1, 1);
        await().until(() -> service.bridge("up").path("status").asString().equals("partial"));
    }

    @Test
    void headquartersLearnsOfARefusalThatMatchesNoBridge() {
        start("notify.at = [cloud]");
        try (WireClient headquarters = WireClient.mqtt5(site.remote.port(), "headquarters")) {
            headquarters.subscribe("#");

            connect(MqttVersion.MQTT_5, "stray").publish("typo/1", "x", 1, 1);

            await().until(() -> WireClient.text(headquarters.nextPublish()).contains("the listener refuses a client"));
        }
    }

    private List<String> severities(String queue) {
        return ServiceProcess.parse(service.queues().send("GET", "/queue/" + queue, ""))
                .findValuesAsString("severity");
    }

    @Test
    void theStatusListsOnlyTheOrphansThatHoldMessages() {
        String bridge = "bridges.%1$s { source = listener, remote = cloud, filter_topic = %1$s, remote_topic = x }\n";
        start(bridge.formatted("filled") + bridge.formatted("unused"));
        service.status().operate("filled", "pause");
        WireClient device = connect(MqttVersion.MQTT_5, "device");
        device.publish("filled", "x", 1, 1);
        device.nextReply(PUBACK, 1);

        site.configure("");

        awaitStatus("ORPHANED-QUEUE");
        assertThat(DirectPublishingIT.run(service, "status"))
                .containsPattern("filled +1 ")
                .doesNotContain("unused");
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> service.management("/actuator/prometheus").body().contains("mqtt_dq_orphaned_queues 2.0"));
    }

    private static MqttMessageBuilders.ConnectBuilder withWill(MqttMessageBuilders.ConnectBuilder connect, String id) {
        return connect.protocolVersion(MqttVersion.MQTT_5)
                .clientId(id)
                .keepAlive(0)
                .willFlag(true)
                .willQoS(MqttQoS.AT_LEAST_ONCE)
                .willRetain(true)
                .willTopic("devices/" + id)
                .willMessage(new byte[1]);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWillIsTheLastMessageAfterADrainOrAShutdown(boolean drain) {
        start("");
        List<CompletableFuture<Void>> devices = IntStream.range(0, 40)
                .mapToObj(i -> publishUntilClosed("d" + i))
                .toList();
        site.cloud.awaitSize(200);

        if (drain) {
            service.managementPost("/actuator/drain", "{}");
            await().until(() -> service.management("/actuator/drain").body().contains("\"state\":\"drained\""));
            assertThat(open().connectCode(connect -> withWill(connect, "late"))).isEqualTo(0x88);
            service.status().operate("up", "resume");
        } else {
            service.terminate();
            service = site.builder.start().awaitReady();
        }

        devices.forEach(CompletableFuture::join);
        assertThatADeviceIsServed(1);
        service.status().await("up", stats -> stats.publish() == stats.enqueue());
        await().untilAsserted(() -> assertThat(IntStream.range(0, 40).boxed()).allMatch(i -> {
            var arrivals = site.cloud.log().arrivals("devices/d" + i);
            // Only a will has the retain flag.
            return !arrivals.isEmpty() && arrivals.get(arrivals.size() - 1).retain();
        }));
    }

    private CompletableFuture<Void> publishUntilClosed(String clientId) {
        WireClient device = open();
        device.connect(connect -> withWill(connect, clientId));
        return CompletableFuture.runAsync(
                () -> {
                    do {
                        device.publish("devices/" + clientId, "online", 1, 1);
                    } while (device.next().fixedHeader().messageType() == PUBACK);
                },
                task -> new Thread(task).start());
    }
}
