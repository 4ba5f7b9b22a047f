package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.PublishProperties;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.QueueConsumer;
import dev.mqttdq.testkit.QueueCounts;
import dev.mqttdq.testkit.QueuesApi;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Three instances on Kafka: each queue is one, wherever its consumers are connected and whoever is asked about it. The
 * listener of the second uses TLS, with a self-signed certificate.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RequiresPrograms("mosquitto")
@Tag("system")
@Tag("kafka")
class OneQueueIT {

    private Mosquitto local;
    private List<QueueNode> nodes;
    private QueueNode secure;

    @BeforeAll
    void start(@TempDir Path directory) {
        local = Mosquitto.started();

        KeyPairFiles keys = CertificateAuthority.create(directory, "somebody").selfSigned("elsewhere");
        Map<String, UnaryOperator<ServiceProcess.Builder>> options = new LinkedHashMap<>();
        options.put("a", ServiceProcess.Builder::inside);
        options.put(
                "b",
                builder -> builder.inside()
                        .property("mqtt-dq.queues.listener.ssl.bundle", "own")
                        .property("spring.ssl.bundle.pem.own.keystore.certificate", "file:" + keys.certificate())
                        .property("spring.ssl.bundle.pem.own.keystore.private-key", "file:" + keys.key()));
        options.put("c", ServiceProcess.Builder::inside);
        nodes = QueueNode.cluster(directory, local.address(), options);
        secure = nodes.get(1);
    }

    @AfterAll
    void stop() {
        nodes.forEach(QueueNode::close);
        local.close();
    }

    /**
     * Creates queues until one runs at an instance that passes the test, and returns its name. The others stay idle,
     * because a deletion could move queues.
     */
    private String create(Predicate<QueueNode> at, String prefix, boolean lastValue, String fields) {
        for (int number = 0; number < 2 * nodes.size(); number++) {
            String name = prefix + number;
            String settings = "\"is_lastvalue\": " + lastValue + (fields.isEmpty() ? "" : ", " + fields);
            nodes.get(0).queues().create(name, prefix + "/#", settings);
            if (at.test(QueueNode.ownerFirst(nodes, name).get(0))) {
                return name;
            }
            nodes.get(0).queues().update(name, "\"source\": \"(none)\"");
        }
        throw new AssertionError("the queues are not spread over the instances");
    }

    /** Both other instances relay it, over TLS. */
    private String createAtSecure(String prefix, String fields) {
        return create(secure::equals, prefix, false, fields);
    }

    private void publish(String topic, int count) {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(count, 1, topic);
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }

    @Test
    void aConsumerAtAnyInstanceReceivesAQueueCreatedAtAnyInstance() {
        String queue = createAtSecure("orders", "");
        try (QueueConsumer consumer = nodes.get(2).consume("mqttv5", queue)) {
            publish("orders/t", 3000);

            nodes.get(0).queues().await(queue, counts -> counts.acked() == 3000);
            assertThat(consumer.awaitLines(3000).numbers())
                    .containsExactlyElementsOf(LongStream.range(0, 3000).boxed().toList());
        }
        for (QueueNode node : nodes) {
            assertThat(names(node)).containsOnlyOnce(queue);
            assertThat(node.queues().counts(queue).enqueued()).isEqualTo(3000);
        }
    }

    @Test
    void aGroupAndTheGracePeriodWorkAtAnotherInstance() {
        String queue = createAtSecure("fleet", "\"group_levels\": 2, \"unsubscribe_grace\": \"5m\"");
        publish("fleet/a/cmd", 2);
        publish("fleet/b/cmd", 2);
        String topic = "$share/" + queue + "/fleet/b/#";
        try (WireClient device = WireClient.mqtt5(nodes.get(2).awaitListener(), "device")) {
            device.subscribe(topic);
            MqttPublishMessage first = device.nextPublish();
            assertThat(first.variableHeader().topicName()).isEqualTo("fleet/b/cmd");
            device.unsubscribe(topic);
            nodes.get(0).queues().await(queue, counts -> counts.subscribers() == 0 && counts.enqueued() == 4);
            device.puback(first, 0);
            nodes.get(0).queues().await(queue, counts -> counts.acked() == 1);
        }
        assertThat(ServiceProcess.parse(nodes.get(0).queues().send("GET", "/queue/" + queue + "/groups", ""))
                        .findValuesAsString("messages"))
                .containsExactly("2", "1");
    }

    private static List<String> names(QueueNode node) {
        List<String> names = new ArrayList<>();
        ServiceProcess.parse(node.queues().send("GET", "/queues", ""))
                .path("data")
                .forEach(queue -> names.add(queue.path("name").stringValue()));
        return names;
    }

    @Test
    void consumersAtDifferentInstancesShareAQueue() {
        String queue = createAtSecure("shared", "\"dispatch_strategy\": \"round_robin\"");
        try (QueueConsumer atA = nodes.get(0).consume("mqttv5", queue);
                QueueConsumer atC = nodes.get(2).consumeBeside(1, "mqttv5", queue)) {
            try (Publisher publisher = Publisher.to(local)) {
                // So few at a time that both have room, and it makes no difference how fast they are.
                for (int sent = 10; sent <= 200; sent += 10) {
                    publisher.publishEach(10, 1, "shared/t");
                    int all = sent;
                    nodes.get(0).queues().await(queue, counts -> counts.acked() == all);
                }
            }

            assertThat(Stream.of(atA.awaitLines(80), atC.awaitLines(80))
                            .flatMap(consumer -> consumer.numbers().stream()))
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.range(0, 200).boxed().toList());
        }
    }

    @Test
    void aLastValueNeverGoesBackwards() {
        String queue = create(secure::equals, "values", true, "");
        try (QueueConsumer consumer = nodes.get(0).consume("mqttv5", queue)) {
            List<Publisher> publishers =
                    IntStream.range(0, 4).mapToObj(i -> Publisher.to(local)).toList();
            for (int update = 0; update < 2500; update++) {
                for (int i = 0; i < 4; i++) {
                    publishers.get(i).publish("values/" + i, 1);
                }
            }
            publishers.forEach(
                    publisher -> assertThat(publisher.awaitAcknowledged()).isZero());
            publishers.forEach(Publisher::close);
            nodes.get(0).queues().await(queue, counts -> counts.enqueued() == 10_000 && counts.messages() == 0);

            Map<String, Long> last = new HashMap<>();
            for (String line : consumer.lines()) {
                String[] words = line.split(" ");
                long number = Long.parseLong(words[1]);
                assertThat(number).isGreaterThan(last.getOrDefault(words[0], -1L));
                last.put(words[0], number);
            }
            assertThat(last)
                    .hasSize(4)
                    .allSatisfy((topic, number) -> assertThat(number).isEqualTo(2499));
        }
    }

    @Test
    void theOwnerReceivesEveryAcknowledgement() {
        String dead = createAtSecure("dead", "");
        String queue = create(
                nodes.get(0)::equals,
                "answers",
                false,
                "\"max_deliveries\": 2, \"dead_letter_bytes\": 0, \"dead_letter_queue\": \"%s\"".formatted(dead));
        try (WireClient client = nodes.get(2).client(queue)) {
            publish("answers/t", 1);
            MqttPublishMessage first = client.nextPublish();
            assertThat(property(first, "mqtt-dq-id")).isNotEmpty();
            client.puback(first, 0x80);
            MqttPublishMessage second = client.nextPublish();

            assertThat(property(second, "mqtt-dq-id")).isEqualTo(property(first, "mqtt-dq-id"));
            assertThat(property(second, "mqtt-dq-deliveries")).containsExactly("2");
            client.puback(second, 0x80);
            QueueCounts counts = nodes.get(1).queues().await(queue, now -> now.messages() == 0);
            assertThat(counts.rejected()).isEqualTo(2);
        }
        // Another instance has the queue for dead letters.
        try (WireClient client = nodes.get(2).client(dead)) {
            MqttPublishMessage letter = client.nextPublish();
            assertThat(letter.variableHeader().topicName()).isEqualTo("answers/t");
            client.puback(letter, 0);
        }
    }

    private static List<String> property(MqttPublishMessage message, String name) {
        return PublishProperties.decode(message.variableHeader().properties()).userProperties().stream()
                .filter(property -> property.key().equals(name))
                .map(property -> property.value())
                .toList();
    }

    @Test
    void aRelayedConsumerLeavesAnOversizedMessageToOthers() {
        String queue = createAtSecure("sized", "");
        try (Publisher publisher = Publisher.to(local);
                QueueConsumer small = QueueConsumer.start(
                        nodes.get(2).awaitListener(),
                        "mqttv5",
                        "$queue/" + queue,
                        "-D",
                        "connect",
                        "maximum-packet-size",
                        "500")) {
            publisher.payloadBytes(1_000).publish("sized/t", 1);
            publisher.payloadBytes(10).publish("sized/t", 1);
            assertThat(small.awaitLines(1).numbers()).containsExactly(1L);

            try (QueueConsumer large = nodes.get(2).consumeBeside(1, "mqttv5", queue)) {
                assertThat(large.awaitLines(1).lines().get(0)).hasSizeGreaterThan(1_000);
            }
        }
    }

    @Test
    void aNameInUseAtAnotherInstanceIsRejected() {
        String first = create(nodes.get(0)::equals, "first", false, "");
        String second = createAtSecure("second", "");
        QueuesApi api = nodes.get(2).queues();

        assertThat(api.send("POST", "/queue/" + first + "/rename?to=" + second, "")
                        .body())
                .contains("ALREADY_EXISTS");
        assertThat(api.send(
                                "POST",
                                "/queues",
                                "{\"name\": \"%s\", \"topic_filter\": \"a\", \"renamed_from\": \"%s\"}"
                                        .formatted("third", second))
                        .statusCode())
                .isEqualTo(400);
        assertThat(api.send("POST", "/queues", "{\"name\": \"%s\", \"topic_filter\": \"a\"}".formatted("in valid"))
                        .statusCode())
                .isEqualTo(400);
        assertThat(api.send(
                                "PUT",
                                "/queue/" + first,
                                api.send("GET", "/queue/" + first, "").body())
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void aRemoteDeadLetterQueueReceivesEvictedAndLargeMessagesAsNew() {
        String dead = createAtSecure("evicted", "");
        QueuesApi api = nodes.get(2).queues();
        String queue = create(
                nodes.get(0)::equals,
                "evicting",
                false,
                "\"data_retention_period\": 1, \"dead_letter_limits\": true, \"dead_letter_queue\": \"%s\""
                        .formatted(dead));
        Instant published = Instant.now();
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publish("evicting/large", new byte[900_000], 1, false, new MqttProperties());
            publisher.publish("evicting/small", 1);
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
        api.await(queue, counts -> counts.enqueued() == 2 && counts.messages() == 0);

        api.await(dead, counts -> counts.messages() == 2);
        JsonNode arrived = messages("/queue/" + dead + "/messages");
        assertThat(arrived.findValuesAsString("topic")).containsExactly("evicting/large", "evicting/small");
        assertThat(arrived.findValuesAsString("time"))
                .allMatch(time -> Instant.parse(time).isAfter(published));
        await().until(() -> messages("/queue/" + queue + "/messages?state=dead").isEmpty());
    }

    @Test
    void anyInstanceExportsTheWholeQueue() {
        String queue = createAtSecure("export", "");
        publish("export/t", 2100);
        nodes.get(0).queues().await(queue, counts -> counts.messages() == 2100);

        assertThat(nodes)
                .allSatisfy(node -> assertThat(node.queues()
                                .send("GET", "/queue/" + queue + "/messages/export", "")
                                .body()
                                .lines())
                        .hasSize(2100)
                        .doesNotHaveDuplicates());
    }

    @Test
    void aTransferFromAPeerWithAnotherClockKeepsTheAge() {
        QueueNode owner = nodes.get(0);
        String queue = create(owner::equals, "skewed", false, "");
        ApplicationMessage message =
                new ApplicationMessage("t", new byte[1], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        long age = Duration.ofDays(2).toMillis();

        HttpResponse<String> response = owner.process()
                .exchange(owner.process()
                        .apiRequest("/queues/node/backlog?now=" + age + "&name=" + queue)
                        .headers(
                                "Authorization",
                                "Bearer shared",
                                PeerAccess.USER,
                                "peer",
                                "Content-Type",
                                "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(
                                JsonMapper.shared().writeValueAsString(List.of(message)))));

        assertThat(response.statusCode()).isEqualTo(204);
        await().until(() -> Duration.ofMillis(owner.oldestAgeMillis(queue)).toDays() == 2);
    }

    private JsonNode messages(String path) {
        return ServiceProcess.parse(nodes.get(0).queues().send("GET", path, "")).path("messages");
    }
}
