package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Workers and devices on real connections to the packaged jar. Each test has a queue of its own. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WorkQueuesIT {

    private final int port = Ports.free();
    private ServiceProcess.Builder builder;
    private ServiceProcess service;

    @BeforeAll
    void start(@TempDir Path directory) {
        builder = ServiceProcess.builder("work-queues", directory).packaged().config("""
                listener {
                  enabled = true, port = %d, allow_anonymous = true
                  rules = [
                    { allow = true, publish = true, topics = ["#"] }
                    { allow = false, clientid = worker, topics = ["$queue/fleet/fleet/secret/#"] }
                    { allow = true, clientid = worker, topics = ["$queue/+"] }
                    { allow = true, topics = ["$queue/fleet/fleet/${clientid}/#"] }
                  ]
                }
                """.formatted(port));
        service = builder.start().awaitReady();
    }

    @AfterAll
    void stop() {
        if (service != null) {
            service.close();
        }
    }

    private HttpResponse<String> request(String name, String fields) {
        return service.queues()
                .send(
                        "POST",
                        "/queues",
                        "{'name': '%s', 'topic_filter': '%s/#', %s}"
                                .formatted(name, name, fields)
                                .replace('\'', '"'));
    }

    private void create(String name, String fields) {
        HttpResponse<String> response = request(name, "'source': 'listener', " + fields);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    private JsonNode stats(String name) {
        return ServiceProcess.parse(service.queues().send("GET", "/queue/" + name, ""))
                .path("stats");
    }

    private void publish(String topic, String... payloads) {
        try (WireClient publisher = WireClient.mqtt5(port, "publisher")) {
            for (String payload : payloads) {
                publisher.publish(topic, payload, 1, 1);
                assertThat(publisher.nextReply(MqttMessageType.PUBACK, 1)).isZero();
            }
        }
    }

    private WireClient worker(String queue) {
        WireClient worker = WireClient.mqtt5(port, "worker");
        worker.subscribe("$queue/" + queue);
        return worker;
    }

    /** Both exceed what the listener accepts from one client before it pauses. */
    @ParameterizedTest
    @CsvSource({"5000, 10", "30, 100000"})
    @Tag("ci")
    void aWorkerAcknowledgesBehindItsOwnPublishesToAFullQueue(int followUps, int bytes) {
        String name = "full" + followUps;
        create(name, "'when_full': 'wait', 'limits': {'max_message_count': 10}");
        publish(name + "/job", "0123456789".split(""));
        try (WireClient worker = worker(name)) {
            List<MqttPublishMessage> jobs =
                    Stream.generate(worker::nextPublish).limit(10).toList();
            for (int i = 1; i <= followUps; i++) {
                worker.publish(name + "/" + i, "x".repeat(bytes), 1, i);
            }
            assertThat(stats(name).findValuesAsString("kind")).contains("full");

            jobs.forEach(job -> worker.puback(job, 0));

            for (int received = 0; received < followUps; ) {
                if (worker.next() instanceof MqttPublishMessage job) {
                    assertThat(job.variableHeader().topicName()).isEqualTo(name + "/" + ++received);
                    worker.puback(job, 0);
                }
            }
            service.queues().await(name, counts -> counts.acked() == 10 + followUps);
        }
    }

    @Test
    @Tag("ci")
    void aWorkerThatWaitsBeforeItsFirstJobCanAcknowledgeToo() {
        create("later", "'when_full': 'wait', 'limits': {'max_message_count': 1}");
        publish("later/job", "first");
        service.queues().send("POST", "/queue/later/pause", "");
        try (WireClient worker = worker("later")) {
            for (int i = 1; i <= 30; i++) {
                worker.publish("later/" + i, "x".repeat(100_000), 1, i);
            }
            await().until(() -> service.log().contains("mqtt_dq_enqueue_timeout: bridge=queue.later"));

            service.queues().send("POST", "/queue/later/resume", "");

            for (int received = 0; received < 31; ) {
                if (worker.next() instanceof MqttPublishMessage job) {
                    received++;
                    worker.puback(job, 0);
                }
            }
            service.queues().await("later", counts -> counts.acked() == 31);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "'source': 'local', 'when_full': 'wait'; only with source = listener",
                "'source': 'listener', 'when_full': 'wait', 'is_lastvalue': true; could not replace",
                "'source': 'listener', 'when_full': 'wait', 'limits': {'max_group_message_count': 1}; one full group",
                "'group_levels': 1, 'priority_expression': 'message.qos'; order of a group"
            })
    @Tag("ci")
    void conflictingSettingsAreRefused(String fields, String reason) {
        assertThat(request("conflict", fields).body()).contains("BAD_REQUEST", reason);
    }

    @Test
    void anOldValueDoesNotReturnAfterAKill() {
        create("state", "'is_lastvalue': true, 'redispatch_interval': '1h'");
        try (WireClient worker = worker("state")) {
            publish("state/lamp", "old");
            worker.puback(worker.nextPublish(), 0x80);
            publish("state/lamp", "new");
            worker.puback(worker.nextPublish(), 0);
            service.queues().await("state", counts -> counts.acked() == 1);
            service.kill();
        }
        service = builder.start().awaitReady();
        publish("state/door", "open");
        try (WireClient worker = worker("state")) {
            assertThat(WireClient.text(worker.nextPublish())).isEqualTo("open");
        }
    }

    @Test
    @Tag("ci")
    void expiredMessagesLeaveWithoutAConsumer() {
        create("polls", "'limits': {'max_message_count': 20}");
        publish("polls/command", "valid");
        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 1));
        try (WireClient publisher = WireClient.mqtt5(port, "publisher")) {
            for (int sent : List.of(15, 30)) {
                for (int id = sent - 14; id <= sent; id++) {
                    publisher.send(MqttMessageBuilders.publish()
                            .topicName("polls/poll")
                            .qos(MqttQoS.AT_LEAST_ONCE)
                            .messageId(id)
                            .properties(expiry)
                            .payload(Unpooled.EMPTY_BUFFER)
                            .build());
                }
                service.queues().await("polls", counts -> counts.expired() == sent && counts.messages() == 1);
            }
        }
        try (WireClient worker = worker("polls")) {
            assertThat(WireClient.text(worker.nextPublish())).isEqualTo("valid");
        }
    }

    @Test
    @Tag("ci")
    void onlyTheJobThatCrashesAWorkerBecomesAVisibleDeadLetter() {
        create("crash", "'max_deliveries': 1");
        publish("crash/job", "a", "b", "c", "poison");
        try (WireClient worker = worker("crash")) {
            assertThat(Stream.generate(worker::nextPublish).limit(4).map(WireClient::text))
                    .endsWith("poison");
        }
        try (WireClient worker = worker("crash")) {
            for (int good = 0; good < 3; good++) {
                worker.puback(worker.nextPublish(), 0);
            }
            assertThat(WireClient.text(worker.nextPublish())).isEqualTo("poison");
        }

        service.queues().await("crash", counts -> counts.acked() == 3 && counts.dropped() == 1);
        assertThat(stats("crash").path("dead_letters").asInt()).isOne();
        assertThat(stats("crash").path("problem").asString()).contains("dead letters");
    }

    @Test
    @Tag("ci")
    void aCloseEndsTheGracePeriod() {
        create("grace", "'unsubscribe_grace': '1h', 'max_deliveries': 1");
        publish("grace/job", "finished", "prefetched");
        try (WireClient worker = worker("grace")) {
            MqttPublishMessage first = worker.nextPublish();
            worker.nextPublish();
            worker.unsubscribe("$queue/grace");
            worker.puback(first, 0);
            worker.ping();
        }
        try (WireClient worker = worker("grace")) {
            assertThat(WireClient.text(worker.nextPublish())).isEqualTo("prefetched");
        }
    }

    @Test
    @Tag("ci")
    void aDeviceReadsOnlyItsGroupEvenAfterTheQueueIsRecreated() {
        create("fleet", "'group_levels': 2");
        try (WireClient device = WireClient.mqtt5(port, "a");
                WireClient worker = WireClient.mqtt5(port, "worker")) {
            assertThat(worker.subscribe("$queue/fleet", "$share/fleet/#", "$share/fleet/fleet/secret/#")
                            .payload()
                            .reasonCodes())
                    .containsOnly(0x87);
            assertThat(device.subscribe(
                                    "$queue/fleet",
                                    "$share/fleet/fleet/b/#",
                                    "$queue/fleet/fleet/a/cmd",
                                    "$share/fleet/fleet/a/#")
                            .payload()
                            .reasonCodes())
                    .containsExactly(0x87, 0x87, 0x8F, 1);

            service.queues().delete("fleet");
            create("fleet", "'group_levels': 0");
            publish("fleet/b/cmd", "foreign");
            publish("fleet/a/cmd", "own");
            service.queues().update("fleet", "\"group_levels\": 2");

            assertThat(WireClient.text(device.nextPublish())).isEqualTo("own");
        }
    }
}
