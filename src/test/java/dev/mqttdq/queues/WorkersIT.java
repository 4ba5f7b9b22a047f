package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import tools.jackson.databind.JsonNode;

/** What workers and who runs them do with a queue, beside consuming it. */
@ExtendWith(RunningQueues.class)
class WorkersIT {

    private final QueueNode node;
    private final Mosquitto local;

    WorkersIT(QueueNode node, Mosquitto local) {
        this.node = node;
        this.local = local;
    }

    private JsonNode ask(String method, String path) {
        return ServiceProcess.parse(node.queues().send(method, path, ""));
    }

    @Test
    void aRepeatedlyRejectedMessageIsADeadLetterUntilItIsResent() {
        node.queues().createRegular("poison", "poison/#", "\"max_deliveries\": 2, \"redispatch_interval\": \"1ms\"");
        Publisher.publishAll(local, 1, 1, "poison/t");
        try (WireClient worker = node.client("poison")) {
            worker.puback(worker.nextPublish(), 0x83);
            worker.puback(worker.nextPublish(), 0x83);
            node.queues().await("poison", counts -> counts.messages() == 0 && counts.dropped() == 1);

            JsonNode dead = ask("GET", "/queue/poison/messages?state=dead").path("messages");
            assertThat(dead).hasSize(1);
            assertThat(dead.path(0).path("topic").asString()).isEqualTo("poison/t");
            assertThat(dead.path(0).path("attempts").asInt()).isEqualTo(2);
            assertThat(dead.path(0).path("detail").asString()).contains("rejected");

            assertThat(ask("POST", "/queue/poison/messages/resend?topic=%23")
                            .path("resent")
                            .asInt())
                    .isEqualTo(1);
            worker.puback(worker.nextPublish(), 0);
            node.queues().await("poison", counts -> counts.messages() == 0 && counts.acked() == 1);
            assertThat(ask("GET", "/queue/poison/messages?state=dead").path("messages"))
                    .isEmpty();
        }
    }

    @Test
    void deadLettersGoToTheDeadLetterQueue() {
        node.queues().createRegular("hospital", "nowhere", "");
        node.queues().createRegular("sick", "sick/#", "\"max_deliveries\": 1, \"dead_letter_queue\": \"hospital\"");
        Publisher.publishAll(local, 1, 1, "sick/t");
        try (WireClient worker = node.client("sick");
                WireClient doctor = node.client("hospital")) {
            worker.puback(worker.nextPublish(), 0x83);

            assertThat(doctor.nextPublish().variableHeader().topicName()).isEqualTo("sick/t");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aRenamedQueueKeepsItsBacklogNewMessagesAndConsumers() {
        node.queues().createRegular("before", "renaming/#", "\"consumer_max_inflight\": 1");
        try (Publisher publisher = Publisher.to(local);
                WireClient worker = node.client("before")) {
            publisher.publishEach(1, 1, "renaming/first");
            assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("renaming/first");
            publisher.publishEach(1_000, 1, "renaming/t");

            rename("before", "after");

            assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("renaming/first");
            rename("after", "at-last");
            assertThat(publisher.awaitAcknowledged()).isZero();
            node.queues().await("at-last", counts -> counts.messages() == 1_001 && counts.subscribers() == 1);
            assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("renaming/first");
            node.queues().takeOver("before", "another/#", "");
            publisher.publishEach(1, 1, "another/t");
            assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("another/t");
        }
    }

    @Test
    void evictedMessagesGoToTheDeadLetterQueueWithoutCycles() {
        String kept = "\"limits\": {\"max_message_count\": 1}, \"dead_letter_limits\": true, \"dead_letter_queue\": ";
        node.queues().createRegular("spare", "nowhere", "");
        node.queues().createRegular("short", "short/#", kept + "\"spare\"");
        node.queues().createRegular("ping", "ping/#", kept + "\"pong\"");
        node.queues().createRegular("pong", "pong/#", kept + "\"ping\"");
        Publisher.publishAll(local, 3, 1, "short/t", "ping/t", "pong/t");

        node.queues().await("short", counts -> counts.messages() == 1 && counts.dropped() == 2);
        node.queues().await("spare", counts -> counts.messages() == 2);
        for (String queue : new String[] {"ping", "pong"}) {
            node.queues().await(queue, counts -> counts.messages() == 1 && counts.dropped() == 2);
            assertThat(ask("GET", "/queue/" + queue + "/messages?state=dead").path("messages"))
                    .hasSize(2)
                    .allSatisfy(letter ->
                            assertThat(letter.path("reason").asString()).isEqualTo("limit"));
        }
    }

    private void rename(String name, String to) {
        assertThat(node.queues()
                        .send("POST", "/queue/" + name + "/rename?to=" + to, "")
                        .body())
                .contains("\"name\":\"" + to + "\"", "\"renamed_from\":\"" + name + "\"");
    }

    @Test
    void aPausedQueueStoresMessagesAndListsItsConsumers() {
        node.queues().createRegular("pause", "pause/#", "");
        try (WireClient worker = node.client("pause")) {
            Publisher.publishAll(local, 1, 1, "pause/t");
            worker.nextPublish();
            JsonNode consumers = ask("GET", "/queue/pause/consumers").path("data");
            assertThat(consumers).hasSize(1);
            assertThat(consumers.path(0).path("messages")).hasSize(1);

            assertThat(node.queues().send("POST", "/queue/pause/pause", "").statusCode())
                    .isEqualTo(204);
            Publisher.publishAll(local, 2, 1, "pause/t");
            node.queues().await("pause", counts -> counts.messages() == 3);
            worker.ping();
            assertThat(ask("DELETE", "/queue/pause/messages?topic=%23")
                            .path("deleted")
                            .asInt())
                    .isEqualTo(2);
            Publisher.publishAll(local, 1, 1, "pause/after");
            assertThat(node.queues().send("POST", "/queue/pause/resume", "").statusCode())
                    .isEqualTo(204);
            assertThat(worker.nextPublish().variableHeader().topicName()).isEqualTo("pause/after");
        }
    }

    @Test
    void aWorkerRepliesOnItsOwnConnectionAndItsWillIsPublished() {
        node.queues().createRegular("answers", "answers/#", "");
        try (WireClient reader = node.client("answers");
                WireClient worker = WireClient.connected(
                        node.listenerPort(),
                        connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                                .clientId("talker")
                                .willFlag(true)
                                .willTopic("answers/will")
                                .willQoS(MqttQoS.AT_LEAST_ONCE)
                                .willMessage("gone".getBytes(StandardCharsets.UTF_8)))) {
            worker.send(publish("answers/1", MqttQoS.AT_LEAST_ONCE, 7));
            worker.next(MqttMessageType.PUBACK);
            assertThat(WireClient.text(reader.nextPublish())).isEqualTo("answer");

            worker.close();
            assertThat(reader.nextPublish().variableHeader().topicName()).isEqualTo("answers/will");
        }
    }

    private static MqttPublishMessage publish(String topic, MqttQoS qos, int packetId) {
        return new MqttPublishMessage(
                new MqttFixedHeader(MqttMessageType.PUBLISH, false, qos, false, 0),
                new MqttPublishVariableHeader(topic, packetId, MqttProperties.NO_PROPERTIES),
                Unpooled.wrappedBuffer("answer".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aResumedSessionRestoresItsSubscriptions() {
        node.queues().createRegular("session", "session/#", "");
        try (WireClient first = WireClient.connected(
                node.listenerPort(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .cleanSession(false)
                        .clientId("returner"))) {
            first.subscribe("$share/session/session/#");
            node.queues().await("session", counts -> counts.subscribers() == 1);
        }
        node.queues().await("session", counts -> counts.subscribers() == 0);
        Publisher.publishAll(local, 1, 1, "session/t");
        try (WireClient again = WireClient.open(node.listenerPort())) {
            assertThat(again.connect(connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                                    .cleanSession(false)
                                    .clientId("returner"))
                            .variableHeader()
                            .isSessionPresent())
                    .isTrue();
            assertThat(again.nextPublish().variableHeader().topicName()).isEqualTo("session/t");
        }
    }

    @Test
    void aResumedSessionCompletesAnInterruptedQos2Exchange() {
        try (WireClient first = resuming()) {
            first.send(publish("answers/2", MqttQoS.EXACTLY_ONCE, 5));
            first.next(MqttMessageType.PUBREC);

            try (WireClient again = resuming()) {
                again.sendHex("62 02 00 05");
                assertThat(again.next().fixedHeader().messageType()).isEqualTo(MqttMessageType.PUBCOMP);
            }
        }
    }

    private WireClient resuming() {
        return WireClient.connected(
                node.listenerPort(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .cleanSession(false)
                        .clientId("talker"));
    }
}
