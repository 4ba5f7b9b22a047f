package dev.mqttdq.mqtt;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.config.SslSettings;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReceiveMaximumIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** The client counts later than it tells, so its own limit would refuse what there is room for. */
    @ParameterizedTest
    @EnumSource
    void isLeftToWhoeverPublishes(Qos qos) {
        Told told = new Told();
        try (Network network = new Network();
                ScriptedPeer peer = ScriptedPeer.started()) {
            peer.connack(properties -> properties.receiveMaximum(1)).on(PUBLISH, Reaction.SILENCE);
            SessionSettings settings = TestSessions.at(peer.port(), SslSettings.OFF, ProtocolVersion.V5, 0);
            PublishingConnection connection = network.lane().publisher(settings, told);
            connection.connect();
            await().atMost(PATIENCE).until(() -> told.connacks.size() == 1);

            connection.publish(message(Qos.AT_LEAST_ONCE), told::answered);
            connection.publish(message(qos), told::answered);

            peer.awaitReceived(PUBLISH, 2);
            assertThat(told.connacks.get(0).receiveMaximum()).isOne();
            assertThat(told.failures).isEmpty();
            connection.abort();
        }
    }

    private static OutboundPublish message(Qos qos) {
        return new OutboundPublish("t", new byte[] {1}, qos, false, MessageProperties.NONE);
    }

    private static final class Told implements SessionListener<PublishingConnection> {

        private final List<Connack> connacks = new CopyOnWriteArrayList<>();
        private final List<RemoteException> failures = new CopyOnWriteArrayList<>();

        @Override
        public void connected(PublishingConnection connection, Connack connack) {
            connacks.add(connack);
        }

        @Override
        public void disconnected(RemoteException reason) {
            failures.add(reason);
        }

        void answered(@Nullable RemoteException refusal) {
            if (refusal != null) {
                failures.add(refusal);
            }
        }
    }
}
