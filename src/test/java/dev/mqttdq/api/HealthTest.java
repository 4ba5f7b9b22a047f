package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.actuator.ActuatorConfiguration;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.response.queue.QueueStats;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

class HealthTest {

    private final FakeBridges bridges = new FakeBridges();
    private final LocalNode node = new LocalNode("node-a", bridges, () -> Instant.EPOCH, Duration.ofSeconds(5));
    private final HealthIndicator health = ActuatorConfiguration.bridgesHealthIndicator(node);
    private final FakeQueues queues = new FakeQueues();
    private final MqttListener listener = Listeners.listener(Switch.OFF, 0, new SimpleMeterRegistry());
    private final HealthIndicator started = ActuatorConfiguration.startedHealthIndicator(node, queues, listener);

    @BeforeEach
    void startListener() {
        listener.start();
        await("the listener has begun").until(listener::hasBegun);
    }

    @AfterEach
    void close() throws IOException {
        listener.stop();
        queues.close();
    }

    @Test
    void staysUpInEveryBridgeState() {
        bridges.are(
                bridge("broken")
                        .buffer(bufferRow(0, true, true, 0, 0, 1_000, 0, "no space left"))
                        .connected(0, 0)
                        .build(),
                bridge("down").buffer(7).disconnected("refused").build());

        Health result = told(health);

        assertThat(result.getStatus()).isEqualTo(Status.UP);
        assertThat(result.getDetails())
                .containsEntry(
                        "broken",
                        Map.of(
                                "status",
                                "error",
                                "status_reason",
                                "A queue partition cannot store messages: no space left",
                                "buffered",
                                0L))
                .containsEntry(
                        "down",
                        Map.of(
                                "status",
                                "disconnected",
                                "status_reason",
                                "All connector slots are disconnected: refused",
                                "buffered",
                                7L));
    }

    @Test
    void warnsWhenAQueueIsHalfFull() {
        bridges.are(bridge("a")
                .buffer(filled(0, 499))
                .buffer(filled(1, 500))
                .connected(0, 0)
                .build());

        assertThat(told(health).getDetails())
                .containsEntry("warnings", List.of("Partition 1 of bridge a holds 50 % of queue.max_total_bytes"));
    }

    @Test
    void doesNotWarnBelowHalfFull() {
        bridges.are(healthy("a").build());

        assertThat(told(health).getDetails()).doesNotContainKey("warnings");
    }

    @Test
    void reportsARejectedConfigurationAndStaysUp() {
        FakeConfiguration configuration = new FakeConfiguration();
        HealthIndicator indicator = ActuatorConfiguration.configHealthIndicator(configuration);
        assertThat(told(indicator).getDetails()).isEqualTo(Map.of("config", "applied", "generation", 3L));

        configuration.isRejected();

        assertThat(told(indicator).getStatus()).isEqualTo(Status.UP);
        assertThat(told(indicator).getDetails())
                .isEqualTo(Map.of(
                        "config",
                        "rejected",
                        "generation",
                        3L,
                        "problems",
                        List.of("bridges.to-cloud.pool_size: must be a whole number, not 'none'")));

        configuration.isFine();
        configuration.warns("local.password is sent in plain text");

        assertThat(told(indicator).getStatus()).isEqualTo(Status.UP);
        assertThat(told(indicator).getDetails())
                .containsEntry("warnings", List.of("local.password is sent in plain text"));
    }

    @Test
    void reportsQueuesAndStaysUpInEveryQueueState() {
        queues.create(MessageQueueReader.created(
                Map.of("name", "full", "topic_filter", "t", "limits", Map.of("max_message_count", 10)),
                FakeConfiguration.QUEUES));
        queues.create(FakeQueues.queue("broken", "t"));
        queues.does("full", stats(5, true, null));
        queues.does("broken", stats(7, false, "no space left"));
        queues.hasProblems("The registry of queues was damaged");

        Health result = told(ActuatorConfiguration.queuesHealthIndicator(queues));

        assertThat(result.getStatus()).isEqualTo(Status.UP);
        assertThat(result.getDetails())
                .containsEntry("full", Map.of("messages", 5L, "local_connected", true))
                .containsEntry("broken", Map.of("messages", 7L, "local_connected", false, "problem", "no space left"))
                .containsEntry(
                        "warnings",
                        List.of(
                                "The registry of queues was damaged",
                                "Queue full holds 50 % of limits.max_message_count"));
    }

    @Test
    void isNotReadyBeforeQueuesAreOpenAndTheirLocalBrokerWasTried() {
        queues.create(FakeQueues.queue("orders", "t"));
        queues.does("orders", stats(0, false, null));
        assertThat(told(started).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);

        queues.does("orders", stats(0, false, "refused"));
        assertThat(told(started).getStatus()).isEqualTo(Status.UP);
    }

    @Test
    void isNotReadyWhileQueuesAreBeingOpened() {
        queues.create(FakeQueues.queue("orders", "t"));
        queues.does("orders", stats(0, false, "its messages are being opened"));
        queues.areBeingOpened(true);
        assertThat(told(started).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);

        queues.areBeingOpened(false);
        assertThat(told(started).getStatus()).isEqualTo(Status.UP);
    }

    @Test
    void doesNotWaitForDisabledQueues() {
        queues.create(FakeQueues.queue("orders", "t"));
        queues.does("orders", stats(0, false, null));
        queues.switchOff();

        assertThat(told(started).getStatus()).isEqualTo(Status.UP);
    }

    @Test
    void isNotReadyBeforeTheListenerHasTriedItsPort() {
        MqttListener unstarted = Listeners.listener(Switch.ON, 0, new SimpleMeterRegistry());

        assertThat(told(ActuatorConfiguration.startedHealthIndicator(node, queues, unstarted))
                        .getStatus())
                .isEqualTo(Status.OUT_OF_SERVICE);
    }

    @Test
    void isNotReadyBeforeStoresAreOpenAndTheLocalBrokerWasTried() {
        bridges.are(healthy("a").local(Local.DISCONNECTED, null).build());
        assertThat(told(started).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);

        bridges.are(bridge("a")
                .buffer(bufferRow(0, false, false, 0, 0, 1_000, 0, null))
                .build());
        assertThat(told(started).getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
    }

    @Test
    void isReadyWithBrokersDownAndStoresThatFailed() {
        bridges.are(
                bridge("a")
                        .local(Local.DISCONNECTED, "refused")
                        .buffer(bufferRow(0, false, true, 0, 0, 1_000, 0, "locked"))
                        .disconnected("refused")
                        .build(),
                bridge("off").disabled().build());

        assertThat(told(started).getStatus()).isEqualTo(Status.UP);
    }

    @Test
    void staysReadyWhileABridgeIsRebuilt() {
        bridges.are(healthy("a").build());
        assertThat(told(started).getStatus()).isEqualTo(Status.UP);

        bridges.are(bridge("a").local(Local.DISCONNECTED, null).build());

        assertThat(told(started).getStatus()).isEqualTo(Status.UP);
    }

    private static QueueStats stats(long messages, boolean localConnected, @Nullable String problem) {
        return new QueueStats(
                messages,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                localConnected,
                problem,
                0,
                FakeQueues.findings(problem),
                0,
                0,
                0,
                0,
                0);
    }

    private static BufferSnapshot filled(int index, long bytes) {
        return bufferRow(index, true, false, 1, bytes, 1_000, 0, null);
    }

    static Health told(HealthIndicator indicator) {
        return Objects.requireNonNull(indicator.health());
    }
}
