package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.mqtt.packet.PublishProperties;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueueConsumer;
import dev.mqttdq.testkit.QueueCounts;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What message queues hold after a SIGKILL: several in different states, and one kill for all of them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class KilledQueuesIT {

    private Mosquitto local;
    private QueueNode node;

    @BeforeAll
    void killWhatHasMessages(@TempDir Path directory) {
        local = Mosquitto.started();
        node = QueueNode.started("killed", directory, local.address(), "");
        store();
        updateKeys();
        consume();
        try (WireClient early = node.client(choose())) {
            publishToTheChosen(early);
            // After the last settlement, which a kill within its commit window would undo.
            Publisher.publishAll(local, 1, 1, "window/t");
            await("the commit window is over")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> node.oldestAgeMillis("window") > 1_000);
            node.kill();
        }
        node.startAgainInside();
    }

    @AfterAll
    void stop() {
        node.close();
        local.close();
    }

    private void store() {
        try (Publisher publisher = Publisher.to(local)) {
            for (int qos = 0; qos <= 2; qos++) {
                node.queues().createRegular("stored" + qos, "stored" + qos + "/#", "");
                publisher.publishEach(200, qos, "stored" + qos + "/t");
            }
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
        for (int qos = 0; qos <= 2; qos++) {
            node.queues().await("stored" + qos, counts -> counts.messages() == 200);
        }
        local.awaitAcknowledged("queue.stored1.", 200);
        local.awaitAcknowledged("queue.stored2.", 200);
    }

    @Test
    void twoMosquittoClientsConsumeTheStoredMessages() {
        for (int qos = 0; qos <= 2; qos++) {
            String queue = "stored" + qos;
            node.queues().await(queue, counts -> counts.messages() == 200);
            try (QueueConsumer mqtt5 = QueueConsumer.start(node.awaitListener(), "mqttv5", "$queue/" + queue);
                    QueueConsumer mqtt3 = QueueConsumer.start(node.listenerPort(), "mqttv311", "$queue/" + queue)) {
                node.queues().await(queue, counts -> counts.acked() == 200 && counts.messages() == 0);
                await("all are printed")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> mqtt5.lines().size() + mqtt3.lines().size() >= 200);
                List<Long> numbers = new ArrayList<>(mqtt5.numbers());
                numbers.addAll(mqtt3.numbers());
                assertThat(numbers)
                        .containsExactlyInAnyOrderElementsOf(
                                LongStream.range(0, 200).boxed().toList());
            }
        }
    }

    private void updateKeys() {
        node.queues().create("topics", "topics/#", "\"key_expression\": \"message.topic\"");
        Publisher.publishAll(local, 100, 1, "topics/a", "topics/b");
        node.queues().await("topics", counts -> counts.replaced() == 198 && counts.messages() == 2);
        local.awaitAcknowledged("queue.topics.", 200);
    }

    @Test
    void aHundredUpdatesOfATopicHaveCollapsedToTheLast() {
        try (QueueConsumer consumer = node.consume("mqttv311", "topics")) {
            node.queues().await("topics", now -> now.messages() == 0);
            assertThat(consumer.awaitLines(2).lines()).containsExactlyInAnyOrder("topics/a 99 ", "topics/b 99 ");
        }
    }

    private void consume() {
        node.queues().createRegular("consumed", "consumed/#", "");
        node.queues().createRegular("window", "window/#", "");
        Publisher.publishAll(local, 100, 1, "consumed/t");
        try (QueueConsumer consumer = node.consume("mqttv5", "consumed")) {
            node.queues().await("consumed", counts -> counts.acked() == 100);
            consumer.awaitLines(100);
        }
        local.awaitAcknowledged("queue.consumed.", 100);
    }

    @Test
    void messagesConsumedEarlierAreNotRedelivered() {
        assertThat(node.queues().await("consumed", QueueCounts::localConnected).messages())
                .isZero();
        Publisher.publishAll(local, 1, 1, "consumed/late");
        try (QueueConsumer consumer = node.consume("mqttv5", "consumed")) {
            assertThat(consumer.awaitLines(1).lines()).containsExactly("consumed/late 0 ");
        }
    }

    private String choose() {
        node.queues().createRegular("chosen", "chosen/#", """
                "priority_expression": "message.headers.properties.User-Property.priority",
                "limits": {"max_message_count": 5}, "dead_letter_limits": true""");
        return "chosen";
    }

    private void publishToTheChosen(WireClient early) {
        try (Publisher publisher = Publisher.to(local)) {
            publish(publisher, "seen", "priority", "9");
            assertThat(early.nextPublish().variableHeader().topicName()).isEqualTo("chosen/seen");
            node.queues().send("POST", "/queue/chosen/pause", "");
            publish(publisher, "oldest", "priority", "8");
            publish(publisher, "late", "mqtt-dq-delay", "3");
            publish(publisher, "tomorrow", "mqtt-dq-delay", "86400");
            publish(publisher, "low", "priority", "1");
            publish(publisher, "high", "priority", "7");
            node.queues().await("chosen", counts -> counts.dropped() == 1 && counts.messages() == 5);
        }
    }

    private static void publish(Publisher publisher, String topic, String key, String value) {
        MqttProperties properties = new MqttProperties();
        properties.setUserProperties(List.of(new UserProperty(key, value)));
        publisher.publish("chosen/" + topic, 1, false, properties);
        assertThat(publisher.awaitAcknowledged()).isZero();
    }

    @Test
    void prioritiesDelaysAndDeadLettersSurviveAKill() {
        node.queues().send("POST", "/queue/chosen/resume", "");
        try (WireClient client = node.client("chosen")) {
            MqttPublishMessage seen = client.nextPublish();
            assertThat(userProperties(seen)).contains("mqtt-dq-deliveries=2");
            client.puback(seen, 0);
            for (String topic : List.of("high", "low", "late")) {
                MqttPublishMessage next = client.nextPublish();
                assertThat(next.variableHeader().topicName()).isEqualTo("chosen/" + topic);
                // That which was published, and the id.
                assertThat(userProperties(next)).hasSize(2);
                client.puback(next, 0);
            }
            node.queues().await("chosen", counts -> counts.acked() == 4 && counts.messages() == 1);

            node.queues().send("POST", "/queue/chosen/messages/resend?topic=%23", "");
            assertThat(client.nextPublish().variableHeader().topicName()).isEqualTo("chosen/oldest");
        }
    }

    private static List<String> userProperties(MqttPublishMessage message) {
        return PublishProperties.decode(message.variableHeader().properties()).userProperties().stream()
                .map(property -> property.key() + "=" + property.value())
                .toList();
    }
}
