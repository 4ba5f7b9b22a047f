package dev.mqttdq.egress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code proto_fallback} with a remote that only supports MQTT 3.1.1. */
class ProtocolFallbackIT {

    private static final String UNSUPPORTED_VERSION = "20020001";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void publishesWithMqtt311AndTheConfiguredKindOfSession(boolean persistent, @TempDir Path directory) {
        try (ScriptedPeer broker = ScriptedPeer.started()) {
            Reaction refuse =
                    Reaction.bytes(HexFormat.of().parseHex(UNSUPPORTED_VERSION)).andThen(Reaction.HANG_UP);
            broker.on(
                    CONNECT,
                    exchange -> (exchange.packet().connect().variableHeader().version() == 5 ? refuse : Reaction.ANSWER)
                            .react(exchange));
            BridgeSettingsBuilder settings =
                    BridgeSettingsBuilder.to(broker.port()).protoFallback();
            if (persistent) {
                settings.persistentSession();
            }
            try (RemoteSide bridge = RemoteSide.started(settings.build(directory))) {
                bridge.append("t", "text", Qos.EXACTLY_ONCE);

                broker.awaitReceived(PUBLISH, 1);
                bridge.awaitDrained();

                List<Packet> connects = broker.received(CONNECT);
                MqttConnectVariableHeader last =
                        connects.get(connects.size() - 1).connect().variableHeader();
                assertThat(last.version()).isEqualTo(4);
                assertThat(last.isCleanSession()).isEqualTo(!persistent);
                assertThat(bridge.counters().publish()).isOne();
            }
        }
    }
}
