package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.file.Path;
import java.util.Map;

/** A killed listener with the persistent sessions of an MQTT 3.1.1 and an MQTT 5 client, each of one queue. */
final class ListenerSessions implements AutoCloseable {

    private static final Map<String, MqttVersion> QUEUES =
            Map.of("jobs", MqttVersion.MQTT_3_1_1, "orders", MqttVersion.MQTT_5);

    final ServiceProcess.Builder service;

    private final TestBroker local = TestBroker.started();
    private final int listener = Ports.free();
    private final Path file;

    ListenerSessions(String name, Path data) {
        file = data.resolve("listener-sessions.jsonl");
        service = ServiceProcess.builder(name, data)
                .property("mqtt-dq.node-name", "gateway")
                .config("""
                        defaults = v2
                        local.server = "%s"
                        queues.declare.jobs { topic_filter = "jobs/#", is_lastvalue = false }
                        queues.declare.orders { topic_filter = "orders/#", is_lastvalue = false }
                        queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
                        """.formatted(local.address(), listener));
    }

    void fillAndKill(ServiceProcess old) {
        await().until(() -> Ports.accepts(listener));
        for (String queue : QUEUES.keySet()) {
            old.queues().await(queue, counts -> counts.localConnected());
            try (WireClient client = WireClient.open(listener)) {
                connect(client, queue);
                client.subscribe("$queue/" + queue);
            }
        }
        await().untilAsserted(() -> assertThat(file).content().contains("$queue/jobs", "$queue/orders"));
        old.kill();
    }

    /** Each client resumes its session, and receives a message without subscribing again. */
    void startAndVerify() {
        try (ServiceProcess upgraded = service.inside().start().awaitReady()) {
            await().until(() -> Ports.accepts(listener));
            for (String queue : QUEUES.keySet()) {
                upgraded.queues().await(queue, counts -> counts.localConnected());
                try (WireClient client = WireClient.open(listener)) {
                    assertThat(connect(client, queue).variableHeader().isSessionPresent())
                            .isTrue();
                    Publisher.publishAll(local, 1, 1, queue + "/1");
                    assertThat(client.nextPublish().variableHeader().topicName())
                            .isEqualTo(queue + "/1");
                }
            }
        }
    }

    private static MqttConnAckMessage connect(WireClient client, String queue) {
        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, 3_600));
        return client.connect(connect -> connect.protocolVersion(QUEUES.get(queue))
                .clientId("worker-" + queue)
                .cleanSession(false)
                .properties(expiry));
    }

    @Override
    public void close() {
        local.close();
    }
}
