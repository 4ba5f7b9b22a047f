package dev.mqttdq.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A message with packet ID 2 has arrived behind another, and the broker resumes the session on a second connection. */
class Qos2DeduplicatorTest {

    private final List<String> acknowledged = new ArrayList<>();
    private final Qos2Deduplicator deduplicator = new Qos2Deduplicator();
    private final AckSequence lost = connection("lost");
    private final AckSequence.Ticket earlier = lost.open(1, Qos.AT_LEAST_ONCE, 0);
    private final AckSequence.Ticket original = lost.open(2, Qos.EXACTLY_ONCE, 0);
    private final AckSequence.Ticket resent = connection("resumed").open(2, Qos.EXACTLY_ONCE, 0);

    @BeforeEach
    void receive() {
        assertThat(deduplicator.isRedelivery(publish("t", "payload", false), original))
                .isFalse();
    }

    private AckSequence connection(String name) {
        Object connection = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SubscribingConnection.class},
                (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "execute" -> ((Runnable) arguments[0]).run();
                        case "acknowledge" -> acknowledged.add(name + " " + arguments[0]);
                        default -> throw new UnsupportedOperationException(method.getName());
                    }
                    return null;
                });
        return new AckSequence((SubscribingConnection) connection, () -> {});
    }

    private static InboundPublish publish(String topic, String payload, boolean duplicate) {
        return new InboundPublish(
                2,
                topic,
                payload.getBytes(UTF_8),
                Qos.EXACTLY_ONCE,
                false,
                duplicate,
                MessageProperties.NONE,
                List.of(),
                null);
    }

    @Test
    void aRedeliveryIsAcknowledgedWhenTheOriginalIsStored() {
        assertThat(deduplicator.isRedelivery(publish("t", "payload", true), resent))
                .isTrue();
        assertThat(acknowledged).isEmpty();

        original.complete();

        assertThat(acknowledged).containsExactly("resumed 2");
    }

    @ParameterizedTest
    @CsvSource({"t, other, true", "other, payload, true", "t, payload, false"})
    void anotherMessageWithTheSamePacketIdIsNoRedelivery(String topic, String payload, boolean duplicate) {
        original.complete();

        assertThat(deduplicator.isRedelivery(publish(topic, payload, duplicate), resent))
                .isFalse();
        assertThat(acknowledged).isEmpty();
    }

    @Test
    void anOriginalThatCouldNotBeStoredIsNotAcknowledgedAndItsRedeliveryIsNew() {
        original.fail();
        earlier.complete();

        assertThat(deduplicator.isRedelivery(publish("t", "payload", true), resent))
                .isFalse();
        assertThat(acknowledged).containsExactly("lost 1");
    }
}
