package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.mqtt.connection.Packets;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Puts the listener between the queue and the {@link ModelConsumers}. After a reconnect or a restart, a client
 * acknowledges the packet IDs of its last connection while new messages are in flight, which must settle nothing.
 */
final class WireConsumers implements QueueSubscriptions {

    private final Scheduler scheduler;
    private final Reach reach;

    /** By client ID. */
    private final Map<String, Set<Integer>> unacknowledged = new HashMap<>();

    private @Nullable SimulatedService service;

    WireConsumers(Scheduler scheduler, Reach reach) {
        this.scheduler = scheduler;
        this.reach = reach;
    }

    WireConsumers at(SimulatedService running) {
        service = running;
        return this;
    }

    @Override
    public CompletableFuture<?> createIfMissing(QueueTopic topic) {
        throw new UnsupportedOperationException("the queue is declared");
    }

    @Override
    public QueueSubscriptions.Attachment subscribe(QueueTopic topic, Subscriber consumer) {
        CompletableFuture<Client> connected = new CompletableFuture<>();
        service.accept(new Link(
                scheduler,
                transport -> {
                    Client client = new Client(transport, consumer);
                    client.send(MqttMessageBuilders.connect()
                            .protocolVersion(MqttVersion.MQTT_5)
                            .clientId(consumer.clientId())
                            .cleanSession(true)
                            .build());
                    client.send(MqttMessageBuilders.subscribe()
                            .messageId(1)
                            .addSubscription(MqttQoS.AT_LEAST_ONCE, topic.topic())
                            .build());
                    client.keepAlive();
                    connected.complete(client);
                    return client;
                },
                Duration.ZERO));
        return cause -> connected.thenAccept(Client::close);
    }

    private final class Client extends ListenerClient {

        private final Subscriber consumer;
        private final Set<Integer> open = new TreeSet<>();

        Client(Link.Connection transport, Subscriber consumer) {
            super(transport);
            this.consumer = consumer;
        }

        void keepAlive() {
            if (!isClosed()) {
                send(MqttMessage.PINGREQ);
                scheduler.after(Duration.ofMinutes(1), this::keepAlive);
            }
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // Each connection has a set of its own.
        void handle(MqttMessage packet) {
            if (!(packet instanceof MqttPublishMessage publish)) {
                return;
            }
            Set<Integer> earlier = unacknowledged.put(consumer.clientId(), open);
            if (earlier != null && earlier != open && !earlier.isEmpty()) {
                reach.occurred(Reach.Event.LATE_ACKNOWLEDGEMENT);
                earlier.forEach(late -> acknowledge(late, true));
            }
            int packetId = publish.variableHeader().packetId();
            open.add(packetId);
            consumer.offer(
                    new Delivery(
                            packetId,
                            null,
                            TopicForm.ORIGINAL,
                            Packets.inbound(publish).message(0),
                            1,
                            code -> {
                                open.remove(packetId);
                                acknowledge(packetId, Delivery.consumes(code));
                            }),
                    () -> {});
        }

        private void acknowledge(int packetId, boolean accepted) {
            send(WireClient.reply(MqttMessageType.PUBACK, packetId, accepted ? 0 : 0x80));
        }
    }
}
