package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.PublishProperties;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.DeviceSituations;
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
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 * Three instances: each queue is one, wherever its consumers are connected and whoever is asked about it. The listener
 * of the second speaks TLS, with a certificate that nobody has heard of; it alone has a process of its own, to be
 * killed.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class OneQueueIT {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private Path list;
    private Mosquitto local;
    private List<QueueNode> nodes;

    @BeforeAll
    void start(@TempDir Path directory) {
        local = Mosquitto.started();
        list = directory.resolve("list.properties");
        KeyPairFiles keys = CertificateAuthority.create(directory, "somebody").selfSigned("elsewhere");
        Map<String, UnaryOperator<ServiceProcess.Builder>> options = new LinkedHashMap<>();
        options.put("a", ServiceProcess.Builder::inside);
        options.put(
                "b",
                builder -> builder.property("mqtt-dq.queues.listener.ssl.bundle", "own")
                        .property("spring.ssl.bundle.pem.own.keystore.certificate", "file:" + keys.certificate())
                        .property("spring.ssl.bundle.pem.own.keystore.private-key", "file:" + keys.key()));
        options.put("c", ServiceProcess.Builder::inside);
        nodes = QueueNode.cluster(directory, list, local.address(), options);
    }

    @AfterAll
    void stop() {
        nodes.forEach(QueueNode::close);
        local.close();
    }

    /** A name whose queue this instance has. */
    private String nameAt(QueueNode owner, String prefix) {
        return IntStream.range(0, 100)
                .mapToObj(number -> prefix + number)
                .filter(name -> owner(name) == owner)
                .findFirst()
                .orElseThrow();
    }

    private QueueNode owner(String queue) {
        List<ServerAddress> addresses = nodes.stream()
                .map(node -> new ServerAddress("127.0.0.1", node.process().port()))
                .toList();
        return nodes.get(addresses.indexOf(Instances.owner(queue, addresses)));
    }

    private void publish(String topic, int count) {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(count, 1, topic);
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }

    @Test
    void aConsumerAtAnyInstanceReceivesAQueueCreatedAtAnyInstance() {
        String queue = nameAt(nodes.get(1), "orders");
        nodes.get(0).queues().createRegular(queue, "orders/#", "");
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
        nodes.get(1).queues().delete(queue);
        assertThat(nodes).noneMatch(node -> node.queues().exists(queue));
    }

    @Test
    void aGroupAndTheGracePeriodWorkAtAnotherInstance() {
        String queue = nameAt(nodes.get(1), "commands");
        nodes.get(0).queues().createRegular(queue, "fleet/#", "\"group_levels\": 2, \"unsubscribe_grace\": \"5m\"");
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
        nodes.get(1).queues().delete(queue);
    }

    @Test
    void aDeviceGetsItsCommandsAtAnyInstanceAndTheirOutcomesReachAnother() {
        QueueNode other = nodes.get(0);
        try (DeviceSituations pump = new DeviceSituations(
                other.queues(), nameAt(nodes.get(2), "pumps"), nameAt(nodes.get(1), "results"), local.port())) {
            pump.run(other.awaitListener(), other.awaitListener(), nodes.get(2).awaitListener());
        }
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
        String queue = nameAt(nodes.get(1), "shared");
        nodes.get(0).queues().createRegular(queue, "shared/#", "\"dispatch_strategy\": \"round_robin\"");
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
        String queue = nameAt(nodes.get(1), "values");
        nodes.get(2).queues().create(queue, "values/#", "");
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
        String queue = nameAt(nodes.get(0), "answers");
        String dead = nameAt(nodes.get(1), "dead");
        nodes.get(2).queues().createRegular(dead, "nothing/else", "");
        nodes.get(1)
                .queues()
                .createRegular(
                        queue,
                        "answers/#",
                        "\"max_deliveries\": 2, \"dead_letter_bytes\": 0, \"dead_letter_queue\": \"%s\""
                                .formatted(dead));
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
    void nothingIsLostWhileTheOwnerIsUnreachable() {
        QueueNode owner = nodes.get(1);
        String queue = nameAt(owner, "killed");
        nodes.get(0).queues().createRegular(queue, "killed/#", "");
        try (QueueConsumer atA = nodes.get(0).consume("mqttv5", queue);
                QueueConsumer atC = nodes.get(2).consumeBeside(1, "mqttv5", queue);
                Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(1000, 1, "killed/t");
            atA.awaitLines(1);
            owner.kill();
            publisher.publishEach(1000, 1, "killed/t");
            assertThat(nodes.get(0).queues().send("GET", "/queue/" + queue, "").statusCode())
                    .isEqualTo(503);

            owner.startAgainInside();

            assertThat(publisher.awaitAcknowledged()).isZero();
            List<Long> numbers = new ArrayList<>();
            await("all messages").atMost(PATIENCE).until(() -> {
                numbers.clear();
                numbers.addAll(atA.numbers());
                numbers.addAll(atC.numbers());
                return new HashSet<>(numbers).size() == 2000;
            });
            nodes.get(0).queues().await(queue, counts -> counts.messages() == 0);
            // Only what was under way, or answered and not on disk yet, comes again.
            assertThat(numbers.stream().filter(number -> number >= 1000))
                    .hasSize(1000)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void aQueueMovesWithThePeerListAndItsFormerOwnerDeliversTheRest() {
        QueueNode former = nodes.get(2);
        String queue = nameAt(former, "moved");
        String deleted = nameAt(former, "deleted");
        former.queues().createRegular(queue, "moved/#", "");
        former.queues().createRegular(deleted, "moved/#", "");
        publish("moved/t", 100);
        former.queues().await(queue, counts -> counts.messages() == 100);
        List<Integer> ports = nodes.stream().map(node -> node.process().port()).toList();
        try {
            assertThat(drain(former, "POST")).isEqualTo("draining");
            tell(ports.subList(0, 2));
            await("the new owner has both")
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(List.of(queue, deleted))
                            .map(former.queues()::counts)
                            .allMatch(counts -> counts.localConnected() && counts.enqueued() == 0));
            nodes.get(0).queues().delete(deleted);
            publish("moved/u", 100);

            try (QueueConsumer consumer = nodes.get(0).consume("mqttv5", queue)) {
                assertThat(consumer.awaitLines(200).lines()).hasSize(200).doesNotHaveDuplicates();
                await("nothing is left there")
                        .atMost(PATIENCE)
                        .until(() -> drain(former, "GET").equals("drained"));
            }
        } finally {
            tell(ports);
            await("all have the list")
                    .atMost(PATIENCE)
                    .until(() -> nodes.stream().allMatch(node -> node.queues().exists(queue)));
        }
    }

    private static String drain(QueueNode node, String method) {
        HttpResponse<String> answer = method.equals("POST")
                ? node.process().managementPost("/actuator/drain", "{\"deadline_s\": 60}")
                : node.process().management("/actuator/drain");
        return ServiceProcess.parse(answer).path("state").stringValue();
    }

    @Test
    void aSubscriptionCreatesItsQueueAtTheOwner() {
        String other = nameAt(nodes.get(0), "present");
        nodes.get(0).queues().create(other, "present/#", "");
        String queue = nameAt(nodes.get(1), "wanted");
        try (WireClient client = WireClient.mqtt5(nodes.get(2).awaitListener(), "wants")) {
            client.subscribe("$queue/" + queue + "/wanted/#");
            publish("wanted/t", 1);

            assertThat(client.nextPublish().variableHeader().topicName()).isEqualTo("wanted/t");
            assertThat(nodes.get(0).queues().counts(queue).subscribers()).isEqualTo(1);
        }
    }

    @Test
    void aRelayedConsumerLeavesAnOversizedMessageToOthers() {
        String queue = nameAt(nodes.get(0), "sized");
        nodes.get(0).queues().createRegular(queue, "sized/#", "");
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
    void aRenameThatMovesTheQueueIsTransparentToConsumers() {
        String before = nameAt(nodes.get(0), "before");
        String after = nameAt(nodes.get(1), "after");
        nodes.get(2).queues().createRegular(before, "renamed/#", "");
        try (QueueConsumer consumer = nodes.get(2).consume("mqttv5", before)) {
            nodes.get(2).queues().send("POST", "/queue/" + before + "/rename?to=" + after, "");
            await("its new owner has it")
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(nodes.get(2).queues().counts(after))
                            .matches(counts -> counts.localConnected() && counts.subscribers() == 1));
            publish("renamed/t", 100);

            assertThat(consumer.awaitLines(100).lines()).hasSize(100).doesNotHaveDuplicates();
        }
    }

    @Test
    void aMoveKeepsDeadLettersReachableAndDeletingByIdAffectsOnlyTheOwner() {
        QueueNode former = nodes.get(2);
        String queue = nameAt(former, "letters");
        String path = "/queue/" + queue + "/messages";
        former.queues()
                .createRegular(
                        queue, "letters/#", "\"limits\": {\"max_message_count\": 3}, \"dead_letter_limits\": true");
        publish("letters/old", 5);
        await().until(() -> messages(path + "?state=dead").size() == 2);
        JsonNode letters = messages(path + "?state=dead");
        List<Integer> ports = nodes.stream().map(node -> node.process().port()).toList();
        try {
            tell(ports.subList(0, 2));
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(former.queues().counts(queue).enqueued()).isZero();
                JsonNode moved = messages(path + "?state=dead");
                List.of("topic", "payload", "reason", "detail")
                        .forEach(field -> assertThat(moved.findValues(field)).isEqualTo(letters.findValues(field)));
            });

            assertThat(former.queues()
                            .send("DELETE", path + "?id=0-2&id=0-3&id=0-4", "")
                            .body())
                    .isEqualTo("{\"deleted\":0}");
            assertThat(former.queues()
                            .send("POST", path + "/resend?topic=%23", "")
                            .body())
                    .isEqualTo("{\"resent\":2}");
            try (QueueConsumer consumer = nodes.get(0).consume("mqttv5", queue)) {
                assertThat(consumer.awaitLines(5).numbers()).containsExactlyInAnyOrder(0L, 1L, 2L, 3L, 4L);
            }
        } finally {
            tell(ports);
            await().atMost(PATIENCE)
                    .until(() -> nodes.stream().allMatch(node -> node.queues().exists(queue)));
        }
    }

    @Test
    void aNameInUseAtAnotherInstanceIsRejected() {
        String first = nameAt(nodes.get(0), "first");
        String second = nameAt(nodes.get(1), "second");
        QueuesApi api = nodes.get(2).queues();
        api.createRegular(first, "first/#", "");
        api.createRegular(second, "second/#", "");

        assertThat(api.send("POST", "/queue/" + first + "/rename?to=" + second, "")
                        .body())
                .contains("ALREADY_EXISTS");
        assertThat(api.send(
                                "POST",
                                "/queues",
                                "{\"name\": \"%s\", \"topic_filter\": \"a\", \"renamed_from\": \"%s\"}"
                                        .formatted(nameAt(nodes.get(0), "third"), second))
                        .statusCode())
                .isEqualTo(400);
        assertThat(api.send(
                                "POST",
                                "/queues",
                                "{\"name\": \"%s\", \"topic_filter\": \"a\"}"
                                        .formatted(nameAt(nodes.get(0), "in valid")))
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
        String queue = nameAt(nodes.get(0), "evicting");
        String dead = nameAt(nodes.get(1), "evicted");
        QueuesApi api = nodes.get(2).queues();
        api.createRegular(
                queue,
                "evicting/#",
                "\"data_retention_period\": 1, \"dead_letter_limits\": true, \"dead_letter_queue\": \"%s\""
                        .formatted(dead));
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publish("evicting/large", new byte[3_500_000], 1, false, new MqttProperties());
            publisher.publish("evicting/small", 1);
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
        api.await(queue, counts -> counts.enqueued() == 2 && counts.messages() == 0);
        Instant evicted = Instant.now();

        api.createRegular(dead, "nothing/else", "");

        api.await(dead, counts -> counts.messages() == 2);
        JsonNode arrived = messages("/queue/" + dead + "/messages");
        assertThat(arrived.findValuesAsString("topic")).containsExactly("evicting/large", "evicting/small");
        assertThat(arrived.findValuesAsString("time"))
                .allMatch(time -> Instant.parse(time).isAfter(evicted));
        await().until(() -> messages("/queue/" + queue + "/messages?state=dead").isEmpty());
    }

    @Test
    void anyInstanceExportsTheWholeQueue() {
        String queue = nameAt(nodes.get(0), "export");
        nodes.get(0).queues().createRegular(queue, "export/#", "");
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
        String queue = nameAt(owner, "skewed");
        owner.queues().createRegular(queue, "skewed/#", "");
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

    private void tell(List<Integer> ports) {
        QueueNode.list(list, ports);
        nodes.forEach(node -> assertThat(
                        node.process().managementPost("/actuator/refresh", "").statusCode())
                .isEqualTo(200));
    }
}
