package dev.mqttdq.simulation;

import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.time.Duration;
import java.util.function.Consumer;

/** An MQTT 3 connection to the listener, whose messages the {@link Ledger} does not follow. */
final class SideClient extends ListenerClient {

    private int published;
    private int acknowledged;

    private SideClient(Link.Connection transport) {
        super(transport);
    }

    /** Does nothing while the listener is not running. */
    static void connect(World world, Host host, MqttMessageBuilders.ConnectBuilder connect, Consumer<SideClient> then) {
        Link.Server device = transport -> {
            SideClient client = new SideClient(transport);
            client.send(connect.cleanSession(true).build());
            then.accept(client);
            return client;
        };
        host.service().accept(new Link(world.scheduler, device, Duration.ofMillis(1)));
    }

    void publish(String topic, String payload) {
        send(WireClient.publishPacket(topic, payload, 1, ++published, false));
    }

    int acknowledged() {
        return acknowledged;
    }

    @Override
    void handle(MqttMessage packet) {
        if (packet.fixedHeader().messageType() == MqttMessageType.PUBACK) {
            acknowledged++;
        }
    }
}
