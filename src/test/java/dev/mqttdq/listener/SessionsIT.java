package dev.mqttdq.listener;

import static dev.mqttdq.listener.ListenerFixture.open;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What outlasts a connection: packet IDs, QoS 2 state and wills. The statement numbers are those of MQTT 5.0. */
@Execution(ExecutionMode.CONCURRENT)
class SessionsIT {

    private static final int HOUR = 3_600;

    private final ListenerFixture fixture = ListenerFixture.started().allowingPublishes();
    private final FakeRouting.Store store = fixture.routing.a;
    private final List<WireClient> clients = new ArrayList<>();

    @AfterEach
    void close() {
        clients.forEach(WireClient::close);
        fixture.close();
    }

    private static MqttProperties seconds(int property, int value) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(property, value));
        return properties;
    }

    /** By default with a session that lasts an hour. */
    private WireClient connect(UnaryOperator<MqttMessageBuilders.ConnectBuilder> options) {
        WireClient client = WireClient.connected(
                fixture.port(),
                connect -> options.apply(connect.protocolVersion(MqttVersion.MQTT_5)
                        .clientId("device")
                        .cleanSession(false)
                        .properties(seconds(MqttProperties.SESSION_EXPIRY_INTERVAL, HOUR))));
        clients.add(client);
        return client;
    }

    private WireClient resume() {
        return connect(UnaryOperator.identity());
    }

    private WireClient withWill(int delaySeconds, int expirySeconds) {
        return connect(connect -> connect.willFlag(true)
                .willTopic("a/state")
                .willMessage("offline".getBytes(StandardCharsets.UTF_8))
                .willQoS(MqttQoS.AT_LEAST_ONCE)
                .willRetain(true)
                .willProperties(seconds(MqttProperties.WILL_DELAY_INTERVAL, delaySeconds))
                .properties(seconds(MqttProperties.SESSION_EXPIRY_INTERVAL, expirySeconds)));
    }

    private void cut(WireClient client) {
        client.close();
        await().until(() -> fixture.listener().view("", 1).connectionCount() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"device", ""})
    void aLateAcknowledgementAfterACleanStartSettlesNothing(String clientId) {
        List.of("first", "second", "third").forEach(job -> fixture.queues.publish("jobs", "t", job));
        WireClient before = connect(connect -> connect.clientId(clientId).cleanSession(true));
        before.subscribe("$queue/jobs");
        before.puback(before.nextPublish(), 0);
        MqttPublishMessage working = before.nextPublish();
        fixture.queues.awaitLeft("jobs", 2);
        cut(before);

        WireClient after = connect(connect -> connect.clientId(clientId).cleanSession(true));
        after.subscribe("$queue/jobs");
        assertThat(List.of(after.nextPublish(), after.nextPublish()))
                .noneMatch(job -> job.fixedHeader().isDup());
        after.puback(working, 0);
        after.ping();

        assertThat(fixture.queues.consumed("jobs")).containsExactly("first");
    }

    /** Without a client ID there is no takeover, so the old connection lasts until its keep-alive timeout. */
    @Test
    void aPacketIdOfAHalfOpenConnectionIsNotUsedForAClientWithoutAnId() {
        fixture.queues.publish("jobs", "t", "long");
        WireClient before = connect(connect -> connect.clientId("").cleanSession(true));
        before.subscribe("$queue/jobs");
        int working = before.nextPublish().variableHeader().packetId();

        WireClient after = connect(connect -> connect.clientId("").cleanSession(true));
        after.subscribe("$queue/busy");
        for (int i = 0; i <= PacketIds.RANGE_SIZE; i++) {
            fixture.queues.publish("busy", "t", "short");
            MqttPublishMessage job = after.nextPublish();
            assertThat(job.variableHeader().packetId()).isNotEqualTo(working);
            after.puback(job, 0);
        }
    }

    /** MQTT-4.4.0-1, MQTT-3.3.1-1 and MQTT-4.6.0-1. */
    @ParameterizedTest
    @EnumSource(names = {"MQTT_3_1_1", "MQTT_5"})
    void aResumedSessionGetsItsMessagesAgainWithTheirPacketIdsAndDup(MqttVersion version) {
        List.of("first", "second").forEach(job -> fixture.queues.publish("jobs", "t", job));
        WireClient before = connect(connect -> connect.protocolVersion(version));
        before.subscribe("$queue/jobs");
        List<MqttPublishMessage> sent = List.of(before.nextPublish(), before.nextPublish());

        WireClient after = connect(connect -> connect.protocolVersion(version));
        for (MqttPublishMessage original : sent) {
            MqttPublishMessage again = after.nextPublish();
            assertThat(WireClient.text(again)).isEqualTo(WireClient.text(original));
            assertThat(again.variableHeader().packetId())
                    .isEqualTo(original.variableHeader().packetId());
            assertThat(again.fixedHeader().isDup()).isTrue();
        }
        after.puback(sent.get(0), 0);
        fixture.queues.publish("jobs", "t", "third");
        assertThat(after.nextPublish().fixedHeader().isDup()).isFalse();
        after.puback(sent.get(0), 0);
        after.ping();

        assertThat(fixture.queues.consumed("jobs")).containsExactly("first");
    }

    /** MQTT-4.3.3-10. */
    @Test
    void aQos2RepeatInAResumedSessionIsStoredOnceAndWaitsForTheOriginal() {
        CompletableFuture<BitSet> write = store.stall();
        resume().publish("a/1", "once", 2, 1);
        await().until(() -> store.received.size() == 1);

        WireClient after = resume();
        after.send(WireClient.publishPacket("a/1", "once", 2, 1, true));
        after.ping();
        after.ping();
        write.complete(new BitSet());

        assertThat(after.nextReply(PUBREC, 1)).isZero();
        assertThat(store.texts()).containsExactly("once");
    }

    /** MQTT-3.1.2-4, and clients that have lost their half of the session. */
    @ParameterizedTest
    @CsvSource({"true, same, true", "false, other, true", "false, same, false"})
    void aReusedPacketIdLosesNoMessage(boolean cleanStart, String payload, boolean duplicate) {
        WireClient before = resume();
        before.publish("a/1", "same", 2, 1);
        before.next(PUBREC);

        WireClient after = connect(connect -> connect.cleanSession(cleanStart));
        after.send(WireClient.publishPacket("a/1", payload, 2, 1, duplicate));
        after.next(PUBREC);

        assertThat(store.texts()).containsExactly("same", payload);
    }

    /** MQTT-3.1.2-8, MQTT-3.1.2-10 and MQTT-3.1.2-15. */
    @ParameterizedTest
    @CsvSource({"0, 3600", "1, 3600", "3600, 1", "3600, 0"})
    void aWillIsPublishedOnceAfterItsDelayOrWithTheEndOfTheSession(int delay, int expiry) {
        cut(withWill(delay, expiry));

        await().until(() -> !store.received.isEmpty());
        fixture.stop();
        assertThat(store.received)
                .singleElement()
                .extracting(InboundPublish::topic, InboundPublish::qos, InboundPublish::retain)
                .containsExactly("a/state", Qos.AT_LEAST_ONCE, true);
    }

    /** MQTT-3.1.3-9 and MQTT-3.1.4-3. A shutdown publishes every will that is still pending. */
    @ParameterizedTest
    @CsvSource({"3600, false, 0", "3600, true, 1", "0, false, 1"})
    void onlyAResumedSessionCancelsADelayedWill(int delay, boolean cleanStart, int wills) {
        withWill(delay, HOUR);
        cut(connect(connect -> connect.cleanSession(cleanStart)));
        assertThat(store.received).hasSize(wills);

        fixture.stop();

        assertThat(store.received).hasSize(wills);
    }

    @Test
    void aShutdownEndsTheDelayOfAWill() {
        cut(withWill(HOUR, HOUR));
        assertThat(store.received).isEmpty();

        fixture.stop();

        assertThat(store.texts()).containsExactly("offline");
    }

    /** MQTT-3.14.4-3, and a protocol error. */
    @ParameterizedTest
    @CsvSource({"e0 00, 0", "e0 01 00, 0", "e0 01 04, 1", "e0 01 80, 1", "f0 00, 1"})
    void onlyANormalDisconnectDiscardsTheWill(String lastPacket, int wills) {
        WireClient client = withWill(0, 0);
        client.sendHex(lastPacket);
        client.awaitClose();

        assertThat(store.received).hasSize(wills);
    }

    @Test
    void aWaitingWillIsNotOvertakenByTheNextConnection() {
        fixture.routing.a = null;
        withWill(0, 0);
        WireClient after = connect(connect -> connect.cleanSession(true));
        fixture.routing.a = store;
        after.publish("a/state", "online", 1, 1);
        after.next(PUBACK);

        assertThat(store.texts()).containsExactly("offline", "online");
    }

    /** {@link RestartedSessionsIT} has the details. */
    @Test
    void aSubscriptionSurvivesARestart(@TempDir Path directory) {
        DiskCatalog catalog = new DiskCatalog(directory);
        UnaryOperator<MqttMessageBuilders.ConnectBuilder> persistent =
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId("worker")
                        .cleanSession(false);
        try (ListenerFixture before = ListenerFixture.storingIn(catalog, System::nanoTime, open(Ports.free()));
                WireClient worker = WireClient.connected(before.port(), persistent)) {
            worker.subscribe("$queue/jobs");
        }

        try (ListenerFixture after = ListenerFixture.storingIn(catalog, System::nanoTime, open(Ports.free()));
                WireClient worker = WireClient.connected(after.port(), persistent)) {
            after.queues.publish("jobs", "t", "job");

            assertThat(WireClient.text(worker.nextPublish())).isEqualTo("job");
        }
    }

    /** MQTT-3.2.2-2, MQTT-3.2.2-3 and MQTT-3.1.2-23. */
    @ParameterizedTest
    @CsvSource({"3600, false, true", "3600, true, false", "0, false, false"})
    void reportsWhetherTheSessionIsPresent(int expiry, boolean cleanStart, boolean present) {
        cut(withWill(0, expiry));

        try (WireClient after = WireClient.open(fixture.port())) {
            assertThat(after.connect(connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                                    .clientId("device")
                                    .cleanSession(cleanStart))
                            .variableHeader()
                            .isSessionPresent())
                    .isEqualTo(present);
        }
    }
}
