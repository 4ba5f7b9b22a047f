package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Flow control, topic aliases and failover on real connections. */
@Execution(ExecutionMode.CONCURRENT)
class RemoteLinkIT {

    @TempDir
    Path directory;

    private final ScriptedPeer peer = ScriptedPeer.started();

    @AfterEach
    void stop() {
        peer.close();
    }

    static List<ApplicationMessage> readings(int count, int topics, Qos qos) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ApplicationMessage(
                        "t/%058d".formatted(i % topics),
                        "%-20d".formatted(i / topics).getBytes(UTF_8),
                        qos,
                        false,
                        InstantSource.system().millis(),
                        MessageProperties.NONE))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"32,1000,0,WINDOW", "0,10,0,RECEIVE_MAXIMUM", "0,1000,1KB,RATE_LIMIT", "0,1000,0,LINK"})
    void namesTheBottleneck(int maxInflight, int receiveMaximum, String cap, Bottleneck expected) {
        peer.connack(properties -> properties.receiveMaximum(receiveMaximum))
                .on(PUBLISH, expected == Bottleneck.RATE_LIMIT ? Reaction.ANSWER : Reaction.SILENCE);
        try (RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                .maxInflight(maxInflight)
                .link(Map.of("max_bytes_per_second", cap))
                .build(directory))) {
            bridge.appendAll(readings(1_000, 1, Qos.AT_LEAST_ONCE));
            await().until(() -> bridge.flow().bottleneck() == expected);
            peer.refuse();
        }
    }

    @Test
    void aQos2MessageLeavesTheAutomaticWindowAtPubrec() {
        peer.on(PUBREL, Reaction.SILENCE);
        try (RemoteSide bridge = RemoteSide.started(
                BridgeSettingsBuilder.to(peer.port()).maxInflight(0).build(directory))) {
            bridge.appendAll(readings(1_000, 1, Qos.EXACTLY_ONCE));
            peer.awaitReceivedOnOneConnection(PUBREL, 1_000);
            peer.refuse();
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theAutomaticWindowGrowsOnALongLink() throws IOException {
        try (EmulatedLink link =
                        new EmulatedLink(peer.port(), 10_000_000, Duration.ofMillis(400), Duration.ofSeconds(5));
                RemoteSide bridge = RemoteSide.opened(
                        BridgeSettingsBuilder.to(link.port()).maxInflight(0).build(directory),
                        InstantSource.system())) {
            bridge.appendAll(readings(10_000, 1, Qos.AT_LEAST_ONCE));
            bridge.start();
            await().until(() -> bridge.flow().window() > 500);
            assertThat(bridge.awaitDrained().counters().publish()).isEqualTo(10_000);
        }
    }

    @Test
    void alarmsOvertakeABacklogUnderASharedCap() {
        RemoteLinks links = new RemoteLinks();
        BridgeSettingsBuilder settings =
                BridgeSettingsBuilder.to(peer.port()).link(Map.of("max_bytes_per_second", "8KB"));
        try (RemoteSide bulk = RemoteSide.sharing(settings.name("bulk").build(directory), links);
                RemoteSide alarms =
                        RemoteSide.sharing(settings.name("alarms").priority(9).build(directory), links)) {
            bulk.appendAll(readings(5_000, 1, Qos.AT_LEAST_ONCE));
            alarms.appendAll(readings(200, 1, Qos.EXACTLY_ONCE));
            // Only now, because the bulk would rightly use the link while alarms wait for the disk.
            bulk.start();
            alarms.start();
            alarms.awaitDrained();
            assertThat(peer.received(PUBLISH).stream()
                            .map(Packet::qos)
                            .dropWhile(qos -> qos == 1)
                            .limit(200)
                            .filter(qos -> qos == 1)
                            .count())
                    .isBetween(1L, 80L);
        }
    }

    @ParameterizedTest
    @CsvSource({"10,52", "25,70"})
    void topicAliasesSaveBytesAndKeepTheTopics(int topics, int maxBytesPerMessage) throws IOException {
        try (Mosquitto broker = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(broker, "#");
                EmulatedLink link = new EmulatedLink(broker.port(), 100_000_000, Duration.ZERO, Duration.ofSeconds(1));
                RemoteSide bridge =
                        RemoteSide.started(BridgeSettingsBuilder.to(link.port()).build(directory))) {
            bridge.appendAll(readings(500, topics, Qos.AT_LEAST_ONCE));
            assertThat(subscriber.awaitDistinct(500).outOfOrder()).isEmpty();
            // 87 bytes each without aliases; mosquitto offers ten.
            assertThat(link.bytesDelivered() / 500).isLessThanOrEqualTo(maxBytesPerMessage);
        }
    }

    @Test
    void aRejectedMessageDoesNotEstablishAnAlias() {
        peer.connack(properties -> properties.topicAliasMaximum(1)).once(PUBLISH, Reaction.reason(0x87));
        try (RemoteSide bridge = RemoteSide.started(
                BridgeSettingsBuilder.to(peer.port()).maxInflight(1).build(directory))) {
            bridge.appendEach("long/topic", 0, 2, Qos.AT_LEAST_ONCE);
            assertThat(peer.awaitReceived(PUBLISH, 3))
                    .extracting(Packet::topic)
                    .containsExactly("long/topic", "long/topic", "");
        }
    }

    /**
     * The broker may have dropped a QoS 0 message before it read the alias, which then still means the previous topic.
     */
    @Test
    void onlyAnAcknowledgedMessageEstablishesAnAlias() {
        peer.connack(properties -> properties.topicAliasMaximum(1));
        try (RemoteSide bridge = RemoteSide.started(
                BridgeSettingsBuilder.to(peer.port()).maxInflight(1).build(directory))) {
            bridge.append("first/topic", "binds the alias", Qos.AT_LEAST_ONCE);
            bridge.appendEach("second/topic", 0, 3, Qos.AT_MOST_ONCE);
            bridge.appendEach("second/topic", 3, 2, Qos.AT_LEAST_ONCE);
            bridge.awaitDrained();
            bridge.append("second/topic", "uses the alias", Qos.AT_MOST_ONCE);

            List<Packet> published = peer.awaitReceived(PUBLISH, 7);
            assertThat(published.subList(1, 6)).extracting(Packet::topic).containsOnly("second/topic");
            assertThat(published.get(6).topic()).isEmpty();
        }
    }

    @Test
    void failsOverAfterAnyFailedAttemptAndBack() {
        try (ScriptedPeer unavailable = ScriptedPeer.started().on(CONNECT, Reaction.reason(0x88));
                ScriptedPeer closing = ScriptedPeer.started().on(CONNECT, Reaction.HANG_UP);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(unavailable.port())
                        .link(Map.of(
                                "fallback_servers",
                                List.of(closing.address(), peer.address()),
                                "max_reconnect_delay_s",
                                1))
                        .build(directory))) {
            bridge.append("t", "fallback", Qos.AT_LEAST_ONCE);
            bridge.awaitDrained();
            assertThat(peer.received(PUBLISH)).hasSize(1);

            unavailable.on(CONNECT, Reaction.ANSWER);
            peer.refuse();
            bridge.append("t", "primary", Qos.AT_LEAST_ONCE);
            assertThat(unavailable.awaitReceived(PUBLISH, 1))
                    .extracting(Packet::text)
                    .containsExactly("primary");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag("slow")
    @Tag("ci")
    void returnsToThePrimaryAfterTheMessagesInFlight(int connections) {
        try (ScriptedPeer primary = ScriptedPeer.started().on(CONNECT, Reaction.reason(0x88));
                TcpProxy fallback = TcpProxy.to(peer.port());
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(primary.port())
                        .maxInflight(5)
                        .link(Map.of("fallback_servers", List.of(fallback.address()), "primary_retry_s", 1))
                        .sharedConnections(connections)
                        .build(directory))) {
            await().until(() -> fallback.address().equals(bridge.connector().server()));
            // A refused probe leaves the connection alone.
            int opened = fallback.connections();
            primary.awaitReceived(CONNECT, primary.received(CONNECT).size() + 4);
            assertThat(fallback.connections()).isEqualTo(opened);

            fallback.pause(TcpProxy.Direction.TO_CLIENT);
            bridge.appendEach("t", 0, 20, Qos.AT_LEAST_ONCE);
            peer.awaitReceived(PUBLISH, 5);
            primary.on(CONNECT, Reaction.ANSWER);
            primary.awaitReceived(MqttMessageType.DISCONNECT, 1);
            await().during(Duration.ofSeconds(1))
                    .until(() -> primary.received(PUBLISH).isEmpty());
            fallback.resume();
            bridge.awaitDrained();

            assertThat(bridge.connector().server()).isEqualTo(primary.address());
            assertThat(peer.received(PUBLISH)).hasSize(5);
            assertThat(primary.received(PUBLISH))
                    .extracting(packet -> Integer.valueOf(packet.text().strip()))
                    .containsExactlyElementsOf(IntStream.range(5, 20).boxed().toList());
        }
    }

    @Test
    void v2OpensFurtherConnectionsOnlyForABacklog() throws IOException {
        try (Mosquitto broker = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(broker, "#");
                EmulatedLink link =
                        new EmulatedLink(broker.port(), 10_000_000, Duration.ofMillis(200), Duration.ofSeconds(1));
                TcpProxy counter = TcpProxy.to(link.port());
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(counter.port())
                        .connectOnDemand()
                        .connections(4)
                        .partitions(4)
                        .maxInflight(2)
                        .build(directory))) {
            await().until(() -> bridge.connectors().stream().allMatch(ConnectorSnapshot::connected));
            assertThat(counter.connections()).isOne();

            bridge.appendEach("t", 0, 60, Qos.AT_LEAST_ONCE);
            await().pollInterval(Duration.ofMillis(10)).until(() -> {
                assertThat(bridge.connectors()).allMatch(each -> each.connected() && each.reconnects() == 0);
                return bridge.counters().publish() == 60;
            });

            assertThat(counter.connections()).isEqualTo(2);
            assertThat(subscriber.awaitDistinct(60).outOfOrder()).isEmpty();
            assertThat(subscriber.log().duplicates()).isZero();
        }
    }
}
