package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that the listener forwards are neither stale nor reordered after an outage of the local broker. */
@Tag("slow")
@Tag("ci")
class ForwardingScenariosTest extends WorkQueueScenario {

    private static final String STATUS = "$local/status";

    @BeforeEach
    void stopTheBroker() {
        start("");
        site.loopback.setState(Link.State.REFUSING);
        site.run(ofSeconds(1));
    }

    @Override
    String queue(String settings) {
        return """
                queues.declare.q.topic_filter = "d/#"
                listener { allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["$local/#"] }] }
                """;
    }

    private void startTheBroker() {
        site.loopback.setState(Link.State.UP);
        site.run(ofSeconds(20));
    }

    /** The forwarder holds a message during the short outage, and its client's backlog during the long one. */
    @ParameterizedTest
    @ValueSource(ints = {10, 45})
    void anExpiredMessageIsAcknowledgedAndCountedButNotSent(int outageSeconds) {
        Client client = connect("sender", MqttVersion.MQTT_5);
        client.publish("stale", 5);
        client.publish("fresh", 600);
        site.run(ofSeconds(outageSeconds));
        startTheBroker();

        assertThat(site.local.values(STATUS)).containsExactly("fresh");
        assertThat(client.codes).containsExactly(0, 0);
        assertThat(site.listener.count("mqtt_dq_listener_expired_publishes")).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 45})
    void aMessageCarriesItsRemainingInterval(int outageSeconds) {
        long sentAt = site.scheduler.nanoTime();
        connect("sender", MqttVersion.MQTT_5).publish("fresh", 600);
        site.run(ofSeconds(outageSeconds));
        site.loopback.setState(Link.State.UP);
        site.runUntil(() -> !site.local.values(STATUS).isEmpty());

        int waited = (int) ((site.scheduler.nanoTime() - sentAt) / 1_000_000_000);
        MqttProperties properties = site.local.published(STATUS).get(0).properties();
        assertThat((Integer) properties
                        .getProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL)
                        .value())
                .isBetween(600 - waited, 602 - waited);
    }

    /** The broker returns while the device still restarts, so newer messages also meet the waiting ones. */
    @ParameterizedTest
    @EnumSource(names = {"MQTT_3_1_1", "MQTT_5"})
    void willsAndMessagesOfAllClientsKeepTheirOrder(MqttVersion version) {
        List<String> expected = new ArrayList<>();
        for (int restart = 0; restart < 200; restart++) {
            Client device = connect("pump-" + restart, version);
            device.publish("online pump-" + restart, 600);
            site.run(ofMillis(200));
            device.close();
            site.run(ofMillis(30));
            expected.addAll(List.of("online pump-" + restart, "offline pump-" + restart));
            if (restart == 130) {
                site.loopback.setState(Link.State.UP);
            }
        }
        site.run(ofSeconds(20));

        assertThat(site.local.values(STATUS)).isEqualTo(expected);
    }

    @Test
    void aWillKeepsItsPlaceBetweenTheMessagesOfAnotherClient() {
        Client old = connect("old", MqttVersion.MQTT_5);
        Client current = connect("current", MqttVersion.MQTT_5);
        current.publish("starting", 600);
        site.run(ofSeconds(40));
        old.close();
        site.run(ofMillis(300));
        current.publish("online", 600);
        site.run(ofSeconds(5));
        startTheBroker();

        assertThat(site.local.values(STATUS)).containsExactly("starting", "offline old", "online");
    }

    @Test
    void theMessagesOfClosedConnectionsDoNotDelayTheirWills() {
        connect("first", MqttVersion.MQTT_5).publish("starting", 600);
        site.run(ofSeconds(40));
        for (String reading : List.of("longer", "short")) {
            Client old = connect("old", MqttVersion.MQTT_3_1_1);
            old.publish(reading, 600);
            site.run(ofMillis(100));
            old.close();
        }
        connect("current", MqttVersion.MQTT_5).publish("online", 600);
        site.run(ofSeconds(5));
        startTheBroker();

        assertThat(site.local.values(STATUS))
                .containsExactly("starting", "longer", "offline old", "short", "offline old", "online");
    }

    private Client connect(String clientId, MqttVersion version) {
        List<Client> accepted = new ArrayList<>();
        Link.Server client = transport -> {
            accepted.add(new Client(transport, clientId, version));
            return accepted.get(0);
        };
        site.accept(new Link(site.scheduler, client, ofMillis(1)));
        site.run(ofMillis(50));
        return accepted.get(0);
    }

    private static final class Client extends ListenerClient {

        /** The reason code of each PUBACK. */
        final List<Integer> codes = new ArrayList<>();

        private int packetId;

        Client(Link.Connection transport, String clientId, MqttVersion version) {
            super(transport);
            send(MqttMessageBuilders.connect()
                    .protocolVersion(version)
                    .clientId(clientId)
                    .cleanSession(true)
                    .willFlag(true)
                    .willTopic(STATUS)
                    .willQoS(MqttQoS.AT_LEAST_ONCE)
                    .willMessage(("offline " + clientId).getBytes(UTF_8))
                    .build());
        }

        void publish(String payload, int expirySeconds) {
            MqttPublishMessage packet = WireClient.publishPacket(STATUS, payload, 1, ++packetId, false);
            packet.variableHeader()
                    .properties()
                    .add(new IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, expirySeconds));
            send(packet);
        }

        @Override
        void handle(MqttMessage packet) {
            if (packet.variableHeader() instanceof MqttPubReplyMessageVariableHeader reply) {
                codes.add(Byte.toUnsignedInt(reply.reasonCode()));
            }
        }
    }
}
