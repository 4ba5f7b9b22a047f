package dev.mqttdq.listener.consume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueTopic;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueSubscriptionTest {

    private static final Options PLAIN = new Options(0, false, false);
    private static final MessageProperties PROPERTIES = new MessageProperties(
            1,
            3600L,
            "text/plain",
            "answers/ä",
            new byte[] {1, 2, 3},
            List.of(new UserProperty("k", "1"), new UserProperty("k", "2")));

    private static final QueueTopic QUEUE = QueueTopic.parse("$queue/q").orElseThrow();

    @Test
    void omitsTheDeliveryCountOnTheFirstAttempt() {
        OutboundPublish publish = QueueSubscription.publish(delivery(false, 1), QUEUE, PLAIN);

        assertThat(publish.properties().withUserProperties(PROPERTIES.userProperties()))
                .isEqualTo(PROPERTIES);
        assertThat(publish.properties().userProperties())
                .containsExactly(
                        new UserProperty("k", "1"), new UserProperty("k", "2"), new UserProperty("mqtt-dq-id", "id-7"));
    }

    @Test
    void addsTheDeliveryCountFromTheSecondAttempt() {
        OutboundPublish publish = QueueSubscription.publish(delivery(false, 2), QUEUE, PLAIN);

        assertThat(publish.properties().userProperties())
                .containsExactly(
                        new UserProperty("k", "1"),
                        new UserProperty("k", "2"),
                        new UserProperty("mqtt-dq-id", "id-7"),
                        new UserProperty("mqtt-dq-deliveries", "2"));
    }

    @ParameterizedTest
    @CsvSource({
        "$queue/q,         $queue/q",
        "$queue/q/a/#,     $queue/q/a/b",
        "$q/a/+,           $q/a/b",
        "$share/q/a/#,     a/b",
    })
    void givesMessagesATopicThatMatchesTheSubscription(String subscribed, String topic) {
        OutboundPublish publish = QueueSubscription.publish(
                delivery(TopicForm.QUEUE, false, 1),
                QueueTopic.parse(subscribed).orElseThrow(),
                PLAIN);

        assertThat(publish.topic()).isEqualTo(topic);
        assertThat(publish.properties().userProperties().contains(new UserProperty("mqtt-dq-topic", "a/b")))
                .isEqualTo(!topic.equals("a/b"));
    }

    @Test
    void clearsRetainWithoutRetainAsPublished() {
        assertThat(QueueSubscription.publish(delivery(true, 1), QUEUE, PLAIN).retain())
                .isFalse();
        assertThat(QueueSubscription.publish(delivery(true, 1), QUEUE, new Options(0, true, false))
                        .retain())
                .isTrue();
        assertThat(QueueSubscription.publish(delivery(false, 1), QUEUE, new Options(0, true, false))
                        .retain())
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 268_435_455})
    void neverUnderestimatesAPacket(int identifier) {
        for (int payload : new int[] {0, 1, 90, 100, 110, 120, 130, 16_200, 16_300, 16_400}) {
            Options options = new Options(identifier, false, false);
            OutboundPublish publish = QueueSubscription.publish(
                    new Delivery(
                            1,
                            "id-1",
                            TopicForm.ORIGINAL,
                            new ApplicationMessage("a/b", new byte[payload], Qos.AT_LEAST_ONCE, false, 0, PROPERTIES),
                            2,
                            consumed -> {}),
                    QUEUE,
                    options);

            assertThat(QueueSubscription.size(publish, options))
                    .isBetween((long) encoded(publish, options), encoded(publish, options) + 7L);
        }
    }

    private static int encoded(OutboundPublish publish, Options options) {
        EmbeddedChannel channel = new EmbeddedChannel(MqttEncoder.INSTANCE);
        channel.writeOutbound(MqttMessageBuilders.connect()
                .protocolVersion(MqttVersion.MQTT_5)
                .clientId("c")
                .build());
        channel.releaseOutbound();
        channel.writeOutbound(QueueSubscription.packet(publish, 1, options, false));
        int size = 0;
        for (ByteBuf bytes = channel.readOutbound(); bytes != null; bytes = channel.readOutbound()) {
            size += bytes.readableBytes();
            bytes.release();
        }
        return size;
    }

    private static Delivery delivery(boolean retain, int attempt) {
        return delivery(TopicForm.ORIGINAL, retain, attempt);
    }

    private static Delivery delivery(TopicForm form, boolean retain, int attempt) {
        return new Delivery(
                7,
                "id-7",
                form,
                new ApplicationMessage(
                        "a/b", "payload".getBytes(StandardCharsets.UTF_8), Qos.AT_LEAST_ONCE, retain, 0, PROPERTIES),
                attempt,
                consumed -> {});
    }
}
