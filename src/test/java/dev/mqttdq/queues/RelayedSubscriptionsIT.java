package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers at an instance that does not own their queue, which was created at runtime. */
@Tag("system")
@Tag("kafka")
class RelayedSubscriptionsIT {

    private static final String OF_PUMP = "$queue/commands/devices/pump/#";

    private EmbeddedBroker broker;
    private QueueNode owner;
    private QueueNode other;

    @BeforeEach
    void start(@TempDir Path directory) {
        broker = EmbeddedBroker.started();
        List<QueueNode> nodes = QueueNode.cluster(
                directory,
                broker.address(),
                Map.of("relay-a", ServiceProcess.Builder::inside, "relay-b", ServiceProcess.Builder::inside));
        nodes.get(0).queues().createRegular("commands", "devices/+/#", "\"group_levels\": 2");
        List<QueueNode> ordered = QueueNode.ownerFirst(nodes, "commands");
        owner = ordered.get(0);
        other = ordered.get(1);
        other.awaitListener();
    }

    @AfterEach
    void stop() {
        other.close();
        owner.close();
        broker.close();
    }

    @Test
    void aWorkerWithoutASubscriptionIsNamedForTheBacklogAtTheOwner() {
        owner.queues().update("commands", "\"group_levels\": 0");
        owner.queues().awaitConnected("commands");
        Publisher.publishAll(broker, 1, 1, "devices/pump/job");

        try (WireClient worker = WireClient.connected(
                other.listenerPort(),
                connect -> connect.protocolVersion(MqttVersion.MQTT_3_1_1)
                        .clientId("idle-worker")
                        .cleanSession(false))) {
            await().untilAsserted(
                            () -> assertThat(other.process().get("/status").body())
                                    .contains("idle-worker asked to resume", "in queue commands"));
            worker.ping();
        }
    }

    @Test
    void areCheckedAsAtTheOwner() {
        try (WireClient worker = WireClient.mqtt5(other.listenerPort(), "worker")) {
            assertThat(worker.subscribe("$queue/commands/devices/pump/only")
                            .payload()
                            .reasonCodes())
                    .containsExactly(0x8f);
            assertThat(worker.subscribe("$queue/commands").payload().reasonCodes())
                    .containsExactly(1);

            other.configure("""
                    listener.rules = [
                      { allow = false, topics = ["$queue/commands/devices/safe/#"] }
                      { allow = true, topics = ["$queue/#"] }
                    ]
                    """);

            assertThat(worker.nextDisconnect()).isEqualTo(0x87);
        }
    }

    @Test
    void areGrantedWhileTheOwnerIsDown() {
        owner.terminate();

        try (WireClient device = WireClient.mqtt5(other.listenerPort(), "pump")) {
            assertThat(device.subscribe(OF_PUMP).payload().reasonCodes()).containsExactly(1);

            owner.startAgain();

            // The API answers 503 until an instance has taken the queue over.
            await().untilAsserted(() ->
                    assertThat(owner.queues().counts("commands").subscribers()).isOne());
        }
    }

    @Test
    void aFailingRelayIsReportedAtBothInstancesUntilItWorks() {
        // The peer knows the owner as 127.0.0.1, so the owner sees none of its attempts.
        owner.awaitListener();
        owner.configure("listener.address = \"127.0.0.2\"");
        await().until(() -> !Ports.accepts(owner.listenerPort()));

        try (WireClient device = WireClient.mqtt5(other.listenerPort(), "pump")) {
            device.subscribe(OF_PUMP);
            awaitStatusOfBoth("degraded", "queue commands cannot be relayed to 1 of its consumers");

            owner.configure("");
            owner.queues().await("commands", counts -> counts.subscribers() == 1);
            awaitStatusOfBoth("\"ok\"");
        }
    }

    @Test
    void anyInstanceReportsAPeerThatLocksOutItsUsers(@TempDir Path directory) throws IOException {
        other.configure("listener.password_file = \"" + Files.createFile(directory.resolve("passwords")) + "\"");

        awaitStatusOfBoth("degraded", "has no users");
    }

    private void awaitStatusOfBoth(String... parts) {
        for (QueueNode node : List.of(other, owner)) {
            await().untilAsserted(() ->
                    assertThat(node.process().get("/status").body()).contains(parts));
        }
    }
}
