package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(names = {"V4", "V5"})
    void linkCutsDuplicateNothing(ProtocolVersion version) throws IOException {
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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void repeatsThePublishOnlyIfTheSessionIsLost(boolean sessionKept) {
        try (ScriptedPeer peer =
                        ScriptedPeer.started().sessionPresent(sessionKept).once(PUBREL, Reaction.CUT);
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
    void aPoisonMessageIsNotResumedForEver() {
        try (ScriptedPeer peer = ScriptedPeer.started()
                        .sessionPresent(true)
                        .on(
                                PUBLISH,
                                exchange -> (exchange.packet().topic().equals("bad")
                                                ? Reaction.HANG_UP
                                                : Reaction.ANSWER)
                                        .react(exchange));
                RemoteSide bridge = RemoteSide.started(BridgeSettingsBuilder.to(peer.port())
                        .persistentSession()
                        .link(Map.of("max_reconnect_delay_s", 1))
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
