package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.PINGREQ;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A QoS 0 message stays on disk until a later response proves that the remote has read it. */
@Execution(ExecutionMode.CONCURRENT)
class Qos0IT {

    @TempDir
    Path directory;

    private final ScriptedPeer peer = ScriptedPeer.started();

    @AfterEach
    void stop() {
        peer.close();
    }

    @Test
    void messagesWrittenToASilentlyDeadLinkAreResentInOrder() {
        try (TcpProxy link = TcpProxy.to(peer.port());
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(link.port())
                        .ackTimeout(Duration.ofSeconds(2))
                        .link(Map.of("max_reconnect_delay_s", 1))
                        .build(directory))) {
            bridge.awaitConnected();
            link.blackHole();
            bridge.appendEach("t", 0, 100, Qos.AT_MOST_ONCE);

            await().until(() -> bridge.retried("timeout") > 0);
            assertThat(bridge.counters().publish()).isZero();
            link.heal();

            assertThat(bridge.awaitDrained().counters().publish()).isEqualTo(100);
            assertThat(peer.received(PUBLISH).stream().map(Packet::text).distinct())
                    .containsExactlyElementsOf(
                            IntStream.range(0, 100).mapToObj(i -> i + " ").toList());
        }
    }

    @Test
    void unconfirmedMessagesDoNotFillTheInflightWindow() {
        peer.on(PINGREQ, Reaction.SILENCE);
        try (RemoteSide bridge = RemoteSide.started(
                BridgeSettingsBuilder.to(peer.port()).maxInflight(4).build(directory))) {
            bridge.appendAll(RemoteLinkIT.readings(500, 1, Qos.AT_MOST_ONCE));

            peer.awaitReceivedOnOneConnection(PUBLISH, 500);
            assertThat(bridge.counters().publish()).isZero();
            peer.refuse();
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aPoisonMessageIsDeadLetteredInsteadOfResentForEver() {
        peer.on(
                PUBLISH,
                exchange ->
                        (exchange.packet().topic().equals("bad") ? Reaction.HANG_UP : Reaction.ANSWER).react(exchange));
        try (RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                .hangUpTimeout(Duration.ofSeconds(1))
                .build(directory))) {
            bridge.append("bad", "poison", Qos.AT_MOST_ONCE);
            bridge.appendEach("good", 0, 5, Qos.AT_MOST_ONCE);

            assertThat(bridge.awaitDrained().deadLetters().texts()).containsExactly("poison");
            assertThat(bridge.counters().publish()).isEqualTo(5);
        }
    }
}
