package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static io.netty.handler.codec.mqtt.MqttMessageType.UNSUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** QoS 2 across reconnects. */
@Execution(ExecutionMode.CONCURRENT)
class PersistentSessionIT {

    private static final int NO_SUBSCRIPTION_EXISTED = 0x11;

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    @Tag("slow")
    @Tag("ci")
    void connectionResetsCauseNoDuplicates(ProtocolVersion version) throws IOException {
        try (Mosquitto broker = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(broker, "#");
                EmulatedLink link =
                        new EmulatedLink(broker.port(), 400_000, Duration.ofMillis(40), Duration.ofSeconds(1));
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                        .version(version)
                        .persistentSession()
                        .connections(2)
                        .partitions(4)
                        .build(directory))) {
            bridge.appendAll(RemoteLinkIT.readings(1_500, 10, Qos.EXACTLY_ONCE));
            for (int cut = 1; cut <= 5; cut++) {
                subscriber.awaitDistinct(cut * 200);
                link.cut();
            }
            bridge.awaitDrained();
            MessageLog log = subscriber.awaitDistinct(1_500);
            assertThat(bridge.retried("connection_lost")).isPositive();
            assertThat(log.duplicates()).isZero();
            assertThat(log.outOfOrder()).isEmpty();
        }
    }

    /**
     * HiveMQ reports success for every UNSUBSCRIBE, and closes the connection on a publish to a topic that starts with
     * $.
     */
    @Test
    @Tag("slow")
    @Tag("ci")
    void resumesAtHiveMq() {
        try (EmbeddedBroker broker = EmbeddedBroker.started();
                Subscriber subscriber = Subscriber.to(broker, "t");
                TcpProxy link = TcpProxy.to(broker);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                        .version(ProtocolVersion.V5)
                        .persistentSession()
                        .link(Map.of("max_reconnect_delay_s", 1))
                        .build(directory))) {
            bridge.awaitConnected();
            link.pause(TcpProxy.Direction.TO_CLIENT);
            bridge.append("t", "0 ", Qos.EXACTLY_ONCE);
            subscriber.awaitDistinct(1);
            link.cut();
            link.resume();
            bridge.awaitDrained();

            bridge.append("t", "1 ", Qos.EXACTLY_ONCE);

            assertThat(subscriber.awaitDistinct(2).duplicates()).isZero();
        }
    }

    /** Answers the next session check like a broker that still has the marker. */
    private static ScriptedPeer keepingItsSession() {
        // A topic that was never subscribed is tried when the marker is set, and again before it is verified.
        return ScriptedPeer.started()
                .sessionPresent(true)
                .once(UNSUBSCRIBE, Reaction.reason(NO_SUBSCRIPTION_EXISTED))
                .once(UNSUBSCRIBE, Reaction.reason(NO_SUBSCRIPTION_EXISTED));
    }

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void aSessionThatWasReplacedDuringAnOutageLosesNothing(ProtocolVersion version) {
        try (Mosquitto broker = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(broker, "#");
                TcpProxy link = TcpProxy.to(broker);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                        .version(version)
                        .persistentSession()
                        .link(Map.of("max_reconnect_delay_s", 1))
                        .build(directory))) {
            bridge.awaitConnected();
            // The PUBLISH gets its PUBREC, and the PUBREL never arrives.
            link.pause(TcpProxy.Direction.TO_CLIENT);
            bridge.append("t", "0 ", Qos.EXACTLY_ONCE);
            await().until(() -> broker.log().contains("Sending PUBREC to connector-0"));
            link.pause(TcpProxy.Direction.TO_BROKER);
            link.resume(TcpProxy.Direction.TO_CLIENT);
            await().until(() -> bridge.flow().rttNanos() > 0);
            link.refuse();
            link.resume();

            // Like an attempt whose CONNACK is lost after a restart, another client leaves an empty session behind.
            try (RemoteSide other = RemoteSide.started(BridgeSettingsBuilder.to(broker.port())
                    .name("other")
                    .persistentSession()
                    .build(directory))) {
                other.awaitConnected();
            }
            link.accept();

            assertThat(bridge.awaitDrained().counters().publish()).isOne();
            assertThat(subscriber.awaitDistinct(1).size()).isOne();
        }
    }

    @Test
    void aRemoteThatClosesTheConnectionOnTheMarkerIsStillPublishedTo() {
        try (ScriptedPeer peer = ScriptedPeer.started().on(SUBSCRIBE, Reaction.HANG_UP);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                        .persistentSession()
                        .build(directory))) {
            bridge.append("t", "message", Qos.EXACTLY_ONCE);

            assertThat(bridge.awaitDrained().counters().publish()).isOne();
        }
    }

    private RemoteSide interrupted(ScriptedPeer peer, byte[] payload) {
        peer.once(PUBLISH, Reaction.SILENCE);
        RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                .persistentSession()
                .link(Map.of("max_reconnect_delay_s", 1))
                .build(directory));
        bridge.append("t", payload, Qos.EXACTLY_ONCE, MessageProperties.NONE);
        peer.awaitReceived(PUBLISH, 1);
        peer.refuse();
        await().until(() -> !bridge.connector().connected());
        assertThat(bridge.connector().inflight()).isOne();
        return bridge;
    }

    @Test
    void aPauseReturnsInterruptedMessagesToTheDiskWhereTheyCanBeDeleted() {
        try (ScriptedPeer peer = keepingItsSession();
                RemoteSide bridge = interrupted(peer, "unwanted".getBytes(UTF_8))) {
            PartitionQueue partition = bridge.partitions().get(0);
            long offset = partition.browse(0, 1, 1).join().get(0).offset();

            bridge.pause();
            await().until(() -> partition.delete(List.of(offset)).join() == 1);
            peer.listen();
            bridge.resume();
            bridge.append("t", "wanted", Qos.EXACTLY_ONCE);

            assertThat(bridge.awaitDrained().counters().publish()).isOne();
            assertThat(peer.received(PUBLISH)).extracting(Packet::text).containsExactly("unwanted", "wanted");
        }
    }

    @Test
    void interruptedMessagesReleaseBorrowedMemoryThatAnotherBridgeNeeds() {
        try (ScriptedPeer peer = keepingItsSession();
                RemoteSide bridge = interrupted(peer, new byte[17 << 20])) {
            CompletableFuture<Void> granted = new CompletableFuture<>();
            long everything = MemoryBudget.OF_PROCESS.bufferBytes();

            assertThat(bridge.memory().borrow(everything, () -> granted.complete(null)))
                    .isFalse();

            await().until(granted::isDone);
            bridge.memory().repay(everything);
            peer.listen();
            assertThat(bridge.awaitDrained().counters().publish()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void repeatsThePublishOnlyIfTheSessionIsLost(boolean sessionKept) {
        try (ScriptedPeer peer = keepingItsSession().sessionPresent(sessionKept).once(PUBREL, Reaction.CUT);
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                        .persistentSession()
                        .build(directory))) {
            bridge.append("t", "interrupted", Qos.EXACTLY_ONCE);
            bridge.awaitDrained();
            assertThat(peer.received(PUBLISH)).hasSize(sessionKept ? 1 : 2);

            bridge.append("t", "new", Qos.EXACTLY_ONCE);
            bridge.awaitDrained();
            assertThat(peer.received(CONNECT))
                    .extracting(packet -> packet.connect().variableHeader().isCleanSession())
                    .isEqualTo(sessionKept ? List.of(true, false, true) : List.of(true, false));
        }
    }

    @Test
    @Tag("slow")
    void aPoisonMessageIsNotResumedForEver() {
        try (ScriptedPeer peer = keepingItsSession()
                        .on(
                                PUBLISH,
                                exchange -> (exchange.packet().topic().equals("bad")
                                                ? Reaction.HANG_UP
                                                : Reaction.ANSWER)
                                        .react(exchange));
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                        .persistentSession()
                        .link(Map.of("max_reconnect_delay_s", 1))
                        .hangUpTimeout(Duration.ofSeconds(1))
                        .build(directory))) {
            bridge.append("bad", "poison", Qos.EXACTLY_ONCE);
            bridge.appendEach("good", 0, 5, Qos.EXACTLY_ONCE);
            assertThat(bridge.awaitDrained().deadLetters().texts()).containsExactly("poison");
        }
    }

    @ParameterizedTest
    @CsvSource({"true,first,1", "true,other,2", "false,first,2"})
    void aSourceRedeliveryIsStoredOnceButAReusedPacketIdLosesNothing(boolean sessionKept, String second, int stored) {
        MemoryQueue queue = new MemoryQueue();
        try (ScriptedPeer source =
                        ScriptedPeer.started().sessionPresent(sessionKept).once(PUBREC, Reaction.CUT);
                LocalSide side = LocalSide.at(source.port()).start(queue)) {
            side.awaitSubscribed();
            source.redeliver("t", "first".getBytes(UTF_8), 2, 7);
            source.awaitReceived(SUBSCRIBE, 2);
            source.redeliver("t", second.getBytes(UTF_8), 2, 7);
            source.awaitReceived(PUBREC, 2);
            assertThat(queue.messages()).hasSize(stored);
        }
    }
}
