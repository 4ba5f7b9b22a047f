package dev.mqttdq.cluster.view;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.connectorRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.RuntimeState;
import dev.mqttdq.egress.ConnectorSnapshot.Status;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterViewTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void sortsBridgesByName() {
        ClusterView view =
                alone(healthy("b").build(), healthy("a").build(), healthy("B").build());

        assertThat(view.bridges()).extracting(BridgeSnapshot::name).containsExactly("B", "a", "b");
    }

    @Test
    void sumsTheCountersOfAllNodes() {
        ClusterView view = cluster(
                healthy("a")
                        .counters(10, 8, 7, 1)
                        .retried(Map.of("timeout", 1L))
                        .dropped(Map.of(DropReason.OVERFLOW, 1L))
                        .build(),
                healthy("a")
                        .counters(5, 5, 3, 2)
                        .retried(Map.of("timeout", 2L, "other", 3L))
                        .dropped(Map.of(DropReason.OVERFLOW, 1L, DropReason.EXPIRED, 1L))
                        .build());

        assertThat(view.bridges()).singleElement().satisfies(merged -> {
            assertThat(merged.counts().enqueue()).isEqualTo(15);
            assertThat(merged.counts().dequeue()).isEqualTo(13);
            assertThat(merged.counts().publish()).isEqualTo(10);
            assertThat(merged.counts().drop()).isEqualTo(3);
            assertThat(merged.counts().retriedByReason())
                    .containsExactly(Map.entry("other", 3L), Map.entry("timeout", 3L));
            assertThat(merged.counts().dropByReason())
                    .containsExactly(Map.entry("expired", 1L), Map.entry("overflow", 2L));
        });
    }

    @Test
    void mergesRowsByIndex() {
        ClusterView view = cluster(
                bridge("a").buffer(3).connected(1, 2).connected(0, 0).build(),
                bridge("a").buffer(4).connected(5, 6).disconnected("refused").build());

        assertThat(view.bridges()).singleElement().satisfies(merged -> {
            assertThat(merged.buffers()).containsExactly(bufferRow(0, true, false, 7, 0, 2_000, 0, null));
            assertThat(merged.connectors())
                    .containsExactly(
                            connectorRow(0, Status.CONNECTED, 6, 8, 0, null),
                            connectorRow(1, Status.PARTIAL, 0, 0, 0, "refused"));
            assertThat(merged.status()).isEqualTo(BridgeStatus.PARTIAL);
            assertThat(merged.statusReason()).isEqualTo("Only part of the connector capacity is connected: refused");
        });
    }

    @Test
    void isPartialWhileANodeDoesNotRespond() {
        ClusterView view = new ClusterView(
                List.of(new NodeView(
                        "n1", "in1", 5, List.of(healthy("a").build()), null, List.of(), List.of(), List.of())),
                List.of(new FailedNode("n2", "timeout")),
                TIMEOUT);

        assertThat(view.complete()).isFalse();
        assertThat(view.bridge("a").orElseThrow().status()).isEqualTo(BridgeStatus.PARTIAL);
    }

    @Test
    void usesTheLongestUptime() {
        ClusterView view = new ClusterView(
                List.of(
                        new NodeView("n1", "in1", 5, List.of(), null, List.of(), List.of(), List.of()),
                        new NodeView("n2", "in2", 9, List.of(), null, List.of(), List.of(), List.of())),
                List.of(),
                TIMEOUT);

        assertThat(view.uptimeSeconds()).isEqualTo(9);
    }

    @Test
    void sortsNodesByName() {
        ClusterView view = new ClusterView(
                List.of(
                        new NodeView("n2", "in2", 0, List.of(), null, List.of(), List.of(), List.of()),
                        new NodeView("n1", "in1", 0, List.of(), null, List.of(), List.of(), List.of())),
                List.of(new FailedNode("n4", "x"), new FailedNode("n3", "x")),
                TIMEOUT);

        assertThat(view.responded()).extracting(NodeView::node).containsExactly("n1", "n2");
        assertThat(view.failed()).extracting(FailedNode::node).containsExactly("n3", "n4");
    }

    @Test
    void hasNoBridgeOfAnUnknownName() {
        assertThat(alone(healthy("a").build()).bridge("b")).isEmpty();
    }

    @Test
    void reportsABrokenStoreAsAnErrorWithItsCause() {
        BridgeSnapshot merged = only(bridge("a")
                .buffer(bufferRow(0, true, false, 0, 0, 1_000, 0, "lost 3 messages"))
                .buffer(bufferRow(1, true, true, 0, 0, 1_000, 0, "no space left"))
                .connected(0, 0)
                .build());

        assertThat(merged.status()).isEqualTo(BridgeStatus.ERROR);
        assertThat(merged.runtimeState()).isEqualTo(RuntimeState.DEGRADED);
        assertThat(merged.statusReason()).isEqualTo("A queue partition cannot store messages: no space left");
    }

    @Test
    void reportsAPartitionThatLostMessagesWhenOpened() {
        BridgeSnapshot merged = only(bridge("a")
                .buffer(bufferRow(0, true, false, 0, 0, 1_000, 0, "segment 3 is corrupt"))
                .connected(0, 0)
                .build());

        assertThat(merged.status()).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(merged.statusReason()).endsWith("segment 3 is corrupt");
    }

    @Test
    void distinguishesARefusedSubscriptionFromAPendingOneAndADeadBroker() {
        assertThat(only(healthy("a").local(Local.REFUSED, "not authorized").build())
                        .status())
                .isEqualTo(BridgeStatus.ERROR);
        assertThat(only(healthy("a").local(Local.SUBSCRIBING, null).build()).status())
                .isEqualTo(BridgeStatus.PARTIAL);
        assertThat(only(healthy("a").local(Local.DISCONNECTED, "refused").build())
                        .statusReason())
                .isEqualTo("The local broker is not connected: refused");
    }

    @Test
    void reportsThatOneNodeIsDraining() {
        ClusterView view = cluster(
                healthy("a").build(), healthy("a").local(Local.DRAINING, null).build());
        BridgeSnapshot merged = view.bridge("a").orElseThrow();

        assertThat(merged.status()).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(merged.statusReason()).startsWith("Draining for scale-down");
        assertThat(merged.localConnected()).isFalse();
    }

    @Test
    void isStalledOnlyIfMessagesWaitAndNoneWasAcknowledged() {
        assertThat(waiting(31_000, 31_000).status()).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(waiting(31_000, 1_000).status()).isEqualTo(BridgeStatus.OK);
        assertThat(waiting(1_000, 31_000).status()).isEqualTo(BridgeStatus.OK);
        assertThat(waiting(0, 31_000).status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void isEnabledIfAnyNodeHasItEnabled() {
        ClusterView view = cluster(bridge("a").disabled().build(), healthy("a").build());

        assertThat(view.bridges()).singleElement().satisfies(merged -> {
            assertThat(merged.enabled()).isTrue();
            assertThat(merged.localConnected()).isTrue();
        });
    }

    @Test
    void showsAPausedBridge() {
        BridgeSnapshot merged = only(healthy("a").paused().build());

        assertThat(merged.paused()).isTrue();
        assertThat(merged.pause().by()).isEqualTo("ann");
        assertThat(merged.status()).isEqualTo(BridgeStatus.OK);
    }

    private static BridgeSnapshot waiting(long oldestAgeMillis, long sinceAcknowledgedMillis) {
        return only(bridge("a")
                .buffer(bufferRow(0, true, false, 1, 100, 1_000, oldestAgeMillis, null))
                .connected(0, 0)
                .sinceAcknowledgedMillis(sinceAcknowledgedMillis)
                .build());
    }

    private static BridgeSnapshot only(BridgeSnapshot snapshot) {
        return alone(snapshot).bridges().get(0);
    }

    private static ClusterView alone(BridgeSnapshot... bridges) {
        return new ClusterView(
                List.of(new NodeView("n1", "in1", 0, List.of(bridges), null, List.of(), List.of(), List.of())),
                List.of(),
                TIMEOUT);
    }

    private static ClusterView cluster(BridgeSnapshot first, BridgeSnapshot second) {
        return new ClusterView(
                List.of(
                        new NodeView("n1", "in1", 0, List.of(first), null, List.of(), List.of(), List.of()),
                        new NodeView("n2", "in2", 0, List.of(second), null, List.of(), List.of(), List.of())),
                List.of(),
                TIMEOUT);
    }
}
