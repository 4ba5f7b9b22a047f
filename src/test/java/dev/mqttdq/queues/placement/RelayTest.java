package dev.mqttdq.queues.placement;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Capacity;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.ScriptedPeer;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The owner of a queue deletes a relayed message only if the consumer has acknowledged it. */
class RelayTest {

    private static final int MAX_PACKET_BYTES = 500;

    private final ScriptedPeer owner = ScriptedPeer.started();
    private final Network network = new Network();
    private final Consumer consumer = new Consumer();
    private Relay relay;

    /** Accepts each message, except for one whose payload names another result. */
    private static final class Consumer implements Subscriber {
        final List<Delivery> deliveries = new CopyOnWriteArrayList<>();
        volatile Runnable whenFree;

        @Override
        public String clientId() {
            return "worker";
        }

        @Override
        public OfferResult offer(Delivery delivery, Runnable onCapacity) {
            String payload = text(delivery);
            if (payload.equals("TOO_LARGE")) {
                return OfferResult.TOO_LARGE;
            }
            if (payload.equals("NO_ROOM") && whenFree == null) {
                whenFree = onCapacity;
                return OfferResult.NO_ROOM;
            }
            deliveries.add(delivery);
            return OfferResult.SENT;
        }

        List<Delivery> awaitDeliveries(int count) {
            await().until(() -> deliveries.size() >= count);
            return deliveries;
        }
    }

    private static String text(Delivery delivery) {
        return new String(delivery.message().payload(), UTF_8);
    }

    @BeforeEach
    void open() {
        relay = new Relays("node", Instances.ALONE, network, System::nanoTime)
                .open(
                        new PeerListenerEndpoint(ServerAddress.parse(owner.address()), List.of(), new Secret("peer")),
                        new Relay.RelayedConsumer(
                                QueueTopic.parse("$queue/jobs").orElseThrow(),
                                consumer,
                                new Capacity(10, MAX_PACKET_BYTES)));
        owner.awaitReceived(SUBSCRIBE, 1);
    }

    @AfterEach
    void close() {
        relay.end(CloseCause.NORMAL);
        network.close();
        owner.close();
    }

    private void dispatch(String... payloads) {
        for (int i = 0; i < payloads.length; i++) {
            owner.publish("jobs/1", payloads[i].getBytes(UTF_8), 1, false, i + 1, MqttProperties.NO_PROPERTIES);
        }
    }

    @Test
    void theOwnerGetsTheConsumersOwnResponses() {
        dispatch("rejected", "done");
        List<Delivery> deliveries = consumer.awaitDeliveries(2);

        deliveries.get(1).onResponse().accept(0);
        deliveries.get(0).onResponse().accept(ReasonCodes.FIRST_ERROR);

        assertThat(owner.awaitReceived(PUBACK, 2))
                .extracting(Packet::packetId, Packet::reasonCode)
                .containsExactly(tuple(2, 0), tuple(1, ReasonCodes.FIRST_ERROR));
    }

    @Test
    void aMessageThatTheConsumerCannotTakeIsRejected() {
        dispatch("TOO_LARGE", "next");

        assertThat(consumer.awaitDeliveries(1)).extracting(RelayTest::text).containsExactly("next");
        assertThat(owner.awaitReceived(PUBACK, 1))
                .extracting(Packet::packetId, Packet::reasonCode)
                .containsExactly(tuple(1, ReasonCodes.FIRST_ERROR));
    }

    @Test
    void aMessageAboveThePacketLimitIsRejected() {
        dispatch("x".repeat(2 * MAX_PACKET_BYTES), "next");

        assertThat(consumer.awaitDeliveries(1)).extracting(RelayTest::text).containsExactly("next");
        assertThat(owner.awaitReceived(PUBACK, 1))
                .extracting(Packet::packetId, Packet::reasonCode)
                .containsExactly(tuple(1, ReasonCodes.FIRST_ERROR));
    }

    @Test
    void aMessageIsOfferedAgainWhenTheConsumerHasRoom() {
        // It is the only one, because the arrival of another would also repeat the offer.
        dispatch("NO_ROOM");
        await().until(() -> consumer.whenFree != null);

        consumer.whenFree.run();

        assertThat(consumer.awaitDeliveries(1)).extracting(RelayTest::text).containsExactly("NO_ROOM");
        assertThat(owner.received(PUBACK)).isEmpty();
    }

    @Test
    void noMessageOvertakesOneThatWaitsForRoom() {
        dispatch("NO_ROOM", "next");
        await().until(() -> consumer.whenFree != null);

        consumer.whenFree.run();

        assertThat(consumer.awaitDeliveries(2)).extracting(RelayTest::text).containsExactly("NO_ROOM", "next");
    }
}
