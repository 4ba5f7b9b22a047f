package dev.mqttdq.ingress;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.session.retained.SubscriptionIdentifiers;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.TestBroker;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A message that several filters of a session match is taken once, however many copies the broker sends. */
@Tag("slow")
@Tag("ci")
class OverlappingFiltersIT {

    private static final String ONE = "a/+/c";
    private static final String OTHER = "a/b/+";

    private final MemoryQueue queue = new MemoryQueue();

    static Stream<Arguments> brokers() {
        return Stream.<Named<Supplier<TestBroker>>>of(
                        Named.of("mosquitto", Mosquitto::started), Named.of("HiveMQ", EmbeddedBroker::started))
                .map(Arguments::of);
    }

    @ParameterizedTest
    @MethodSource("brokers")
    void storesOneCopyFromRealBrokers(Supplier<TestBroker> start) {
        try (TestBroker broker = start.get();
                Publisher publisher = Publisher.to(broker);
                LocalSide side = LocalSide.at(broker.port())
                        .filter(ONE, OTHER, "a/b/c", "d/#")
                        .exclude("d/+/secret")
                        .start(queue)) {
            side.awaitSubscribed();
            for (int qos = 0; qos <= 2; qos++) {
                publisher.publishEach(10, qos, "a/b/c", "a/x/c", "a/b/x", "d/1/secret", "d/1");
            }
            publisher.awaitAcknowledged();
            publisher.publish("d/end", 1);

            queue.awaitSize(121);
            assertThat(queue.messages())
                    .hasSize(121)
                    .noneMatch(message -> message.topic().endsWith("secret"));
            assertThat(texts("a/b/c")).doesNotHaveDuplicates().hasSize(30);
        }
    }

    private Stream<String> texts(String topic) {
        return queue.messages().stream()
                .filter(message -> message.topic().equals(topic))
                .map(ApplicationMessage::payload)
                .map(payload -> new String(payload, UTF_8));
    }

    @Test
    void storesEachIdenticalMessageOnceInAnyOrderOfCopies() {
        try (ScriptedPeer broker = ScriptedPeer.started();
                LocalSide side = LocalSide.at(broker.port()).filter(ONE, OTHER).start(queue)) {
            side.awaitSubscribed();
            send(broker, 1, "on", ONE);
            send(broker, 2, "on", OTHER);
            send(broker, 3, "on", OTHER);
            send(broker, 4, "off", ONE);
            send(broker, 5, "on", ONE);
            send(broker, 6, "off", OTHER);
            send(broker, 7, "both", ONE, OTHER);
            send(broker, 8, "both", ONE, OTHER);
            send(broker, 9, "unnumbered");
            send(broker, 10, "unnumbered");

            broker.awaitReceived(PUBACK, 10);
            assertThat(queue.texts()).containsExactly("on", "on", "off", "both", "both", "unnumbered", "unnumbered");
        }
    }

    private static void send(ScriptedPeer broker, int packetId, String payload, String... filters) {
        MqttProperties properties = new MqttProperties();
        for (String filter : filters) {
            properties.add(new IntegerProperty(
                    MqttProperties.SUBSCRIPTION_IDENTIFIER, SubscriptionIdentifiers.of(new TopicFilter(filter))));
        }
        broker.publish("a/b/c", payload.getBytes(UTF_8), 1, false, packetId, properties);
    }

    @Test
    void aBrokerWithoutIdentifiersGetsNone() {
        try (ScriptedPeer broker = ScriptedPeer.started()) {
            broker.connack(properties -> properties.subscriptionIdentifiersAvailable(false));
            try (LocalSide side = LocalSide.at(broker.port()).filter(ONE, OTHER).start(queue)) {
                side.awaitSubscribed();

                assertThat(broker.received(SUBSCRIBE)).hasSize(2).noneMatch(OverlappingFiltersIT::isNumbered);
            }
        }
    }

    private static boolean isNumbered(Packet packet) {
        return packet.subscribe()
                        .idAndPropertiesVariableHeader()
                        .properties()
                        .getProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER)
                != null;
    }
}
