package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Tests whether a broker supports shared subscriptions. MQTT 3.1.1 cannot announce that, and brokers without support
 * grant {@code $share/...} as an ordinary filter that never matches. The probe sends itself one empty message on a
 * connection of its own, so that no other subscription can deliver it and an ACL denial cannot disturb the real
 * session.
 */
public final class SharedSubscriptionProbe implements ConnectionListener<BrokerConnection> {

    /** Bridges and queues ignore these topics. */
    public static final String TOPIC_PREFIX = "mqtt-dq/share-probe/";

    private static final long TIMEOUT_SECONDS = 5;

    private final String topic;
    private final String group;
    private final CompletableFuture<Boolean> delivered = new CompletableFuture<>();

    private SharedSubscriptionProbe(String topic, String group) {
        this.topic = topic;
        this.group = group;
    }

    /** Completes with whether the message was delivered; never exceptionally. */
    public static CompletableFuture<Boolean> run(
            Network network, BrokerSettings broker, String clientId, String group) {
        String id = ClientIdHash.of(clientId);
        SharedSubscriptionProbe probe = new SharedSubscriptionProbe(TOPIC_PREFIX + id, group);
        BrokerConnection connection = network.nextIoThread()
                .dedicated(
                        ConnectionSettings.ofReceiver(broker, broker.clientidPrefix() + "probe-" + id, Duration.ZERO)
                                .at(network.currentServer(broker)),
                        ReceiveBudget.unlimited(),
                        probe,
                        (from, messages) -> probe.delivered.complete(true));
        connection.connect();
        return probe.delivered
                .completeOnTimeout(false, broker.connectTimeout().toSeconds() + TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .whenComplete((result, failure) -> connection.disconnect());
    }

    @Override
    public void connected(BrokerConnection connection, Connack connack) {
        var unused = delivered.completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS);
        OutboundPublish message =
                new OutboundPublish(topic, new byte[0], Qos.AT_MOST_ONCE, false, MessageProperties.NONE);
        connection.subscribe(
                "$share/" + group + "/" + topic,
                0,
                Qos.AT_MOST_ONCE,
                0,
                suback -> connection.publish(message, written -> {}));
    }

    @Override
    public void disconnected(RemoteException reason) {
        delivered.complete(false);
    }
}
