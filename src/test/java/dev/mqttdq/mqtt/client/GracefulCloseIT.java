package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.TestSessions;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.Subscriber;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("ci")
class GracefulCloseIT {

    private static final int ROUNDS = 20;

    /** Some brokers discard what they have read but not yet processed when the client closes the socket. */
    @Test
    void aMessageSentJustBeforeShutdownArrives() {
        try (EmbeddedBroker broker = EmbeddedBroker.started();
                Subscriber subscriber = Subscriber.to(broker, "#")) {
            for (int i = 0; i < ROUNDS; i++) {
                try (Network network = new Network()) {
                    CompletableFuture<Connack> accepted = new CompletableFuture<>();
                    ConnectionSettings s = TestSessions.at(broker.port(), SslSettings.OFF, ProtocolVersion.V5, 0);
                    PublishingConnection connection = network.nextIoThread()
                            .publisher(
                                    ConnectionSettings.ofPublisher(s.broker(), s.version(), "c" + i, s.keepalive()),
                                    new ConnectionListener<>() {
                                        @Override
                                        public void connected(PublishingConnection c, Connack connack) {
                                            accepted.complete(connack);
                                        }

                                        @Override
                                        public void disconnected(RemoteException reason) {
                                            accepted.completeExceptionally(reason);
                                        }
                                    });
                    connection.connect();
                    accepted.join();
                    connection.publish(
                            new OutboundPublish(
                                    "t",
                                    (i + " ").getBytes(StandardCharsets.UTF_8),
                                    Qos.AT_LEAST_ONCE,
                                    true,
                                    MessageProperties.NONE),
                            r -> {});
                    connection.disconnect();
                }
            }
            assertThat(subscriber.awaitSize(ROUNDS).distinct()).isEqualTo(ROUNDS);
        }
    }
}
