package dev.mqttdq.listener;

import static io.netty.handler.codec.mqtt.MqttMessageType.PINGRESP;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBCOMP;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** PUBLISH from a client. The statement numbers are those of MQTT 5.0. */
@Execution(ExecutionMode.CONCURRENT)
class PublishIT {

    private final ListenerFixture fixture = ListenerFixture.started().allowingPublishes();
    private final FakeRouting.Store a = fixture.routing.a;
    private final FakeRouting.Store b = fixture.routing.b;
    private final WireClient client = WireClient.mqtt5(fixture.port(), "device");

    @AfterEach
    void close() {
        client.close();
        fixture.close();
    }

    private ListenerView.Connection connection(String clientId) {
        return fixture.listener().view(clientId, 1).connections().get(0);
    }

    /** MQTT-3.3.4-1, MQTT-4.3.2-4, MQTT-4.6.0-2 and MQTT-4.6.0-3. */
    @Test
    void acknowledgesInOrderOnceEveryDestinationHasStored() {
        CompletableFuture<BitSet> write = b.stall();
        client.publish("ab/1", "both", 1, 1);
        client.publish("a/1", "exact", 2, 2);
        client.publish("a/secret/1", "denied", 1, 3);
        client.publish("a/1", "unacknowledged", 0, 0);
        await().until(() -> a.received.size() == 3 && connection("device").unstored() == 1);
        client.ping();

        write.complete(new BitSet());

        assertThat(client.nextReply(PUBACK, 1)).isZero();
        assertThat(client.nextReply(PUBREC, 2)).isZero();
        assertThat(client.nextReply(PUBACK, 3)).isEqualTo(0x87);
        assertThat(a.texts()).containsExactly("both", "exact", "unacknowledged");
        assertThat(b.texts()).containsExactly("both");
        assertThat(fixture.refusedPublishes("denied")).isOne();
        assertThat(connection("device").lastRefusal().topic()).isEqualTo("a/secret/1");
    }

    @Test
    void aQos1RepeatJoinsItsUnstoredOriginalAlsoOnANewConnection() {
        CompletableFuture<BitSet> write = a.stall();
        client.publish("a/1", "same", 1, 7);
        client.send(WireClient.publishPacket("a/1", "same", 1, 7, true));
        client.ping();
        try (WireClient again = WireClient.mqtt5(fixture.port(), "device")) {
            again.send(WireClient.publishPacket("a/1", "same", 1, 7, true));
            again.send(WireClient.publishPacket("a/1", "same", 1, 7, false));
            again.send(WireClient.publishPacket("a/1", "other", 1, 7, true));
            again.ping();

            write.complete(new BitSet());

            for (int packet = 0; packet < 3; packet++) {
                assertThat(again.nextReply(PUBACK, 7)).isZero();
            }
        }
        assertThat(a.texts()).containsExactly("same", "same", "other");
    }

    @Test
    void aDenialIsAWarningUnlessADenyRuleAsksForIt() {
        client.publish("a/secret/1", "intended", 0, 0);
        client.ping();
        assertThat(fixture.routing.sources().problems().recent(System.nanoTime()))
                .isEmpty();
        assertThat(fixture.count("unintended_refusals")).isZero();

        client.publish("$typo", "matches no rule", 0, 0);
        client.ping();

        assertThat(fixture.routing.sources().problems().recent(System.nanoTime()))
                .singleElement()
                .satisfies(warning -> {
                    assertThat(warning.message()).contains("$typo", "device", "listener.rules");
                    assertThat(warning.lost() && warning.degraded()).isTrue();
                });
        assertThat(fixture.count("unintended_refusals")).isOne();
        assertThat(connection("device").published()).isZero();
        assertThat(connection("device").refused()).isEqualTo(2);
        assertThat(fixture.listener().view("", 1).recentRefusals())
                .extracting(ListenerView.LastRefusal::topic)
                .containsExactly("$typo", "a/secret/1");
    }

    @Test
    void aFailedWriteDisconnectsAndNothingOvertakesItsRepeat() {
        CompletableFuture<BitSet> write = a.stall();
        client.publish("a/1", "first", 1, 1);
        await().until(() -> a.received.size() == 1);
        fixture.routing.a = new FakeRouting.Store();
        client.publish("a/1", "second", 1, 2);
        await().until(() -> connection("device").unstored() == 2);

        write.completeExceptionally(new StorageException(StorageException.Kind.CLOSED, "closed"));

        assertThat(client.nextDisconnect()).isEqualTo(0x89);
        assertThat(fixture.listener().view("", 1).connectionCount()).isZero();
        assertThat(fixture.routing.a.received).isEmpty();
        assertThat(fixture.count("resend_requests")).isOne();
    }

    @Test
    void messagesWaitForABridgeThatIsBeingRebuilt() {
        fixture.routing.a = null;
        client.publish("ab/1", "waits", 1, 1);
        try (WireClient brief = WireClient.mqtt3(fixture.port(), "brief")) {
            brief.publish("a/2", "outlives its connection", 0, 0);
            brief.send(MqttMessage.DISCONNECT);
            brief.awaitClose();
        }
        client.ping();
        assertThat(b.received).isEmpty();

        fixture.routing.a = a;

        assertThat(client.nextReply(PUBACK, 1)).isZero();
        await().untilAsserted(
                        () -> assertThat(a.texts()).containsExactlyInAnyOrder("waits", "outlives its connection"));
    }

    @Test
    void aBridgeThatStaysDownOrATransferThatStopsClosesTheConnection() {
        Limits impatient = Records.copy(Limits.class, Limits.DEFAULT, Map.of("stalled", Duration.ofMillis(500)));
        try (ListenerFixture other =
                        ListenerFixture.started(impatient, System::nanoTime).allowingPublishes();
                WireClient waiting = WireClient.mqtt5(other.port(), "waiting");
                WireClient stopping = WireClient.mqtt5(other.port(), "stopping")) {
            other.routing.a = null;
            waiting.publish("a/1", "x", 1, 1);
            stopping.sendHex("32 ff ff 7f 0003 612f31 0001 00 787878");

            assertThat(waiting.nextDisconnect()).isEqualTo(0x89);
            assertThat(stopping.nextDisconnect()).isEqualTo(0x97);
        }
    }

    @Test
    void refusesAMessageThatNothingStores() {
        b.stall().complete(BitSet.valueOf(new long[] {-1}));
        client.publish("nowhere", "x", 1, 1);
        client.publish("b/1", "x", 1, 2);
        client.publish("ab/1", "x", 1, 3);

        assertThat(client.nextReply(PUBACK, 1)).isEqualTo(0x90);
        assertThat(client.nextReply(PUBACK, 2)).isEqualTo(0x80);
        assertThat(client.nextReply(PUBACK, 3)).isZero();
        try (WireClient old = WireClient.mqtt3(fixture.port(), "old")) {
            old.publish("nowhere", "x", 1, 1);
            assertThatThrownBy(old::next).hasMessageContaining("closed the connection");
        }
        assertThat(fixture.refusedPublishes("unrouted")).isEqualTo(2);
        assertThat(fixture.refusedPublishes("rejected")).isOne();
    }

    /** The client resends the refused message at every reconnect, with all that are unacknowledged around it. */
    @ParameterizedTest
    @CsvSource({"a/secret/1, listener.rules", "nowhere, local.server", "b/keyless, smaller", "a/#, Correct the client"})
    void anMqtt3RefusalLeavesNoStoredMessageUnacknowledged(String topic, String remedy) {
        CompletableFuture<BitSet> write = a.stall();
        b.stall().complete(BitSet.valueOf(new long[] {-1}));
        try (WireClient old = WireClient.mqtt3(fixture.port(), "old")) {
            old.sendHex(hex("a/before", 1) + hex(topic, 2) + hex("a/after", 3));
            await().untilAsserted(() -> assertThat(problems()).contains("from old", topic, remedy));

            write.complete(new BitSet());

            assertThat(old.nextReply(PUBACK, 1)).isZero();
            assertThatThrownBy(old::next).hasMessageContaining("closed the connection");
        }
        try (WireClient corrected = WireClient.mqtt3(fixture.port(), "old")) {
            corrected.publish("a/next", "x", 1, 4);
            assertThat(corrected.nextReply(PUBACK, 4)).isZero();
        }
        assertThat(a.received).extracting(InboundPublish::topic).containsExactly("a/before", "a/next");
    }

    /** An empty QoS 1 message of MQTT 3, so that several can arrive in one read. */
    private static String hex(String topic, int packetId) {
        String name = HexFormat.of().formatHex(topic.getBytes(StandardCharsets.UTF_8));
        return "32%02x%04x%s%04x".formatted(topic.length() + 4, topic.length(), name, packetId);
    }

    private String problems() {
        return fixture.routing.sources().problems().recent(System.nanoTime()).toString();
    }

    @Test
    void anOversizedMessageClosesAfterTheEarlierAcknowledgements() {
        CompletableFuture<BitSet> write = a.stall();
        client.publish("a/1", "before", 1, 1);
        client.sendHex("32 80 80 80 02 0003 612f32");
        await().untilAsserted(() -> assertThat(problems()).contains("a/2 from device", "max_packet_size"));

        write.complete(new BitSet());

        assertThat(client.nextReply(PUBACK, 1)).isZero();
        assertThat(client.nextDisconnect()).isEqualTo(0x95);
        assertThat(fixture.routing
                        .sources()
                        .problems()
                        .recent(System.nanoTime() + Duration.ofMinutes(5).toNanos()))
                .isEmpty();
    }

    @Test
    void aSkippedMessageOrADeniedOneAtQos0DoesNotBlockAnMqtt3Device() {
        try (WireClient old = WireClient.mqtt3(fixture.port(), "old")) {
            old.publish("a/secret/1", "denied", 0, 0);
            old.publish("excluded/1", "skipped", 1, 1);
            old.publish("a/1", "reading", 1, 2);

            assertThat(old.nextReply(PUBACK, 1)).isZero();
            assertThat(old.nextReply(PUBACK, 2)).isZero();
        }
        assertThat(a.texts()).containsExactly("reading");
        assertThat(fixture.refusedPublishes("denied")).isOne();
        assertThat(fixture.count("skipped_publishes")).isOne();
        assertThat(problems()).isEqualTo("[]");
    }

    @Test
    void onlyAnAuthenticatedClientAppearsInTheStatus() {
        try (WireClient unknown = WireClient.open(fixture.port())) {
            unknown.sendHex(hex("a/#", 1));
            unknown.awaitClose();
        }
        assertThat(problems()).isEqualTo("[]");

        client.subscribe("cmnd/#");

        assertThat(problems()).contains("subscription of device to cmnd/#", "Connect this client to a broker");
    }

    private WireClient withWill(String clientId, String topic) {
        return WireClient.connected(
                fixture.port(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                        .clientId(clientId)
                        .willFlag(true)
                        .willTopic(topic)
                        .willMessage((clientId + " is offline").getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aDeniedWillIsNotKeptAndIsCountedWhenItIsDue() {
        try (WireClient denied = withWill("denied", "a/secret/state")) {
            fixture.change(open -> ListenerFixture.withRules(open, new Rule(true, null, null, true, List.of("#"))));
            denied.ping();
            assertThat(fixture.refusedPublishes("denied")).isZero();
        }

        await().until(() -> a.received.size() + fixture.refusedPublishes("denied") == 1);
        assertThat(a.texts()).isEmpty();
    }

    @Test
    void aLockedOutUserIsCountedAndLeavesTheStatusAlone() {
        fixture.change(open -> ListenerFixture.withRules(
                open,
                new Rule(false, "worker", null, true, List.of("#")),
                new Rule(false, "worker", null, false, List.of("$queue/#"))));
        try (WireClient locked = WireClient.connected(
                fixture.port(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId("locked")
                        .username("worker")
                        .password("secret".getBytes(StandardCharsets.UTF_8)))) {
            locked.subscribe("$queue/jobs");
            locked.publish("a/1", "denied", 1, 1);
            locked.awaitClose();
        }

        assertThat(fixture.refusedPublishes("denied")).isOne();
        assertThat(fixture.count("refused_subscriptions")).isOne();
        assertThat(problems()).isEqualTo("[]");
    }

    @Test
    void theAclAppliesToWills() {
        withWill("denied", "a/secret/state").close();
        withWill("allowed", "a/state").close();

        await().until(() -> a.received.size() + fixture.refusedPublishes("denied") == 2);
        assertThat(a.texts()).containsExactly("allowed is offline");
    }

    @Test
    void aDrainClosesPublishersStoresNothingBehindAWillAndKeepsConsumers() {
        CompletableFuture<BitSet> write = a.stall();
        try (WireClient sensor = withWill("sensor", "a/state");
                WireClient worker = withWill("worker", "a/state")) {
            worker.subscribe("$queue/jobs");
            sensor.publish("a/state", "online", 1, 1);
            await().until(() -> a.received.size() == 1);

            fixture.routing.sources().beginDrain("a").join();
            assertThat(a.received).hasSize(3);
            sensor.publish("a/state", "online", 1, 2);
            write.complete(new BitSet());

            assertThat(sensor.nextReply(PUBACK, 1)).isZero();
            assertThat(sensor.nextDisconnect()).isEqualTo(0x8b);
            worker.ping();
            worker.publish("b/state", "online", 0, 0);
            assertThat(worker.nextDisconnect()).isEqualTo(0x8b);
        }
        assertThat(a.texts()).containsExactly("online", "sensor is offline", "worker is offline");
        assertThat(b.received).isEmpty();
        assertThat(fixture.refusedPublishes("failed")).isOne();
    }

    /** MQTT-4.3.3-10 to MQTT-4.3.3-12, and MQTT-4.3.2-5. */
    @Test
    void aPacketIdMeansTheSameMessageOnlyWithQos2AndUntilItsRelease() {
        for (int qos : new int[] {2, 2, 1}) {
            for (boolean duplicate : new boolean[] {false, true}) {
                client.send(WireClient.publishPacket("a/1", "qos " + qos, qos, 7, duplicate));
                assertThat(client.nextReply(qos == 2 ? PUBREC : PUBACK, 7)).isZero();
            }
            client.send(WireClient.reply(PUBREL, 7, 0));
            assertThat(client.nextReply(PUBCOMP, 7)).isZero();
        }

        assertThat(a.texts()).containsExactly("qos 2", "qos 2", "qos 1", "qos 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10 0d 0004 4d515454 84 02 003c 0001 62", "10 0f 0006 4d5149736470 83 02 003c 0001 62"})
    void acceptsAMosquittoBridgeWithItsDefaults(String connect) {
        try (WireClient bridge = WireClient.open(fixture.port())) {
            bridge.sendHex(connect);
            bridge.next(MqttMessageType.CONNACK);
            bridge.publish("$SYS/broker/connection/b/state", "1", 1, 1);
            bridge.publish("a/1", "pushed", 1, 2);

            assertThat(bridge.nextReply(PUBACK, 1)).isZero();
            assertThat(bridge.nextReply(PUBACK, 2)).isZero();
            assertThat(a.texts()).containsExactly("pushed");
            assertThat(fixture.refusedPublishes("denied")).isOne();
        }
    }

    /** MQTT-3.3.2-14. */
    @Test
    void aWildcardInTheResponseTopicIsAProtocolError() {
        MqttPublishMessage packet = WireClient.publishPacket("a/1", "x", 1, 1, false);
        packet.variableHeader()
                .properties()
                .add(new MqttProperties.StringProperty(MqttProperties.RESPONSE_TOPIC, "r/#"));
        client.send(packet);

        assertThat(client.nextDisconnect()).isEqualTo(0x82);
    }

    /** MQTT-3.1.4-6 and MQTT-3.2.2-15. */
    @ParameterizedTest
    @ValueSource(strings = {"secret", "wrong"})
    void aLargePublishDirectlyBehindTheConnectWaitsForAuthentication(String password) {
        String payload = "x".repeat(FakeRouting.MAX_PACKET_BYTES - 100);
        try (WireClient eager = WireClient.open(fixture.port())) {
            eager.sendConnect(connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                    .clientId("eager")
                    .username("other")
                    .password(password.getBytes(StandardCharsets.UTF_8)));
            eager.publish("a/1", payload, 1, 1);
            eager.next(MqttMessageType.CONNACK);
            if (password.equals("wrong")) {
                eager.awaitClose();
                assertThat(a.received).isEmpty();
                return;
            }
            assertThat(eager.nextReply(PUBACK, 1)).isZero();
            assertThat(a.texts().equals(List.of(payload))).isTrue();

            eager.sendHex("32 80 80 80 02");
            assertThat(eager.nextDisconnect()).isEqualTo(0x95);
            assertThat(fixture.listener().view("", 1).lastRefusal().reason()).contains("max_packet_size");
        }
    }

    @Test
    void acceptsALargePublishInOneWebSocketFrame() {
        byte[] payload = new byte[1_000_003];
        new Random(1).nextBytes(payload);
        // Paho allows the WebSocket handshake only one second.
        try (Publisher paho = await().ignoreExceptions()
                .until(() -> Publisher.to("ws://127.0.0.1:" + fixture.webSocketPort() + "/mqtt"), Objects::nonNull)) {
            paho.publish("a/1", payload, 1, false, new org.eclipse.paho.mqttv5.common.packet.MqttProperties());
            assertThat(paho.awaitAcknowledged()).isZero();
        }
        assertThat(Arrays.equals(a.received.get(0).payload(), payload)).isTrue();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void backpressurePausesOneClientAndKeepsItsConnectionAlive() {
        CompletableFuture<BitSet> write = a.stall();
        int messages = 1_000;
        try (WireClient fast = WireClient.connected(
                fixture.port(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId("fast")
                        .keepAlive(2))) {
            ByteBuffer packets = ByteBuffer.allocate(messages * (3 + 8_192));
            for (int id = 1; id <= messages; id++) {
                packets.put(HexFormat.of().parseHex("3280400003612f31"))
                        .putShort((short) id)
                        .put(new byte[8_185]);
            }
            new Thread(() -> fast.send(packets.array())).start();

            // Three for each keep-alive, so these outlast its timeout.
            for (int i = 0; i < 6; i++) {
                fast.next(PINGRESP);
            }
            assertThat(connection("fast").throttled()).isTrue();
            assertThat(a.received.size()).isBetween(1, 256);
            client.publish("b/1", "unaffected", 1, 1);
            assertThat(client.nextReply(PUBACK, 1)).isZero();

            write.complete(new BitSet());
            assertThat(Stream.generate(fast::next)
                            .filter(packet -> packet.fixedHeader().messageType() == PUBACK)
                            .limit(messages)
                            .map(packet -> ((MqttMessageIdVariableHeader) packet.variableHeader()).messageId())
                            .toList())
                    .isSorted()
                    .endsWith(messages);
        }
    }
}
