package dev.mqttdq.cluster.view;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.connectorRow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.bridge.status.BacklogForecast;
import dev.mqttdq.bridge.status.BridgeFinding;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.bridge.status.LinkReport;
import dev.mqttdq.bridge.status.LossReport;
import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.bridge.status.SourceReport;
import dev.mqttdq.bridge.status.Trend;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.store.DropReason;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeCodecTest {

    private static final NodeView VIEW = new NodeView(
            "node-a",
            "i",
            17,
            List.of(
                    bridge("to-cloud")
                            .counters(10, 8, 7, 1)
                            .retried(Map.of("timeout", 1L))
                            .dropped(Map.of(DropReason.OVERFLOW, 1L, DropReason.EXPIRED, 0L))
                            .buffer(bufferRow(0, true, true, 3, 100, 1_000, 12, "no space left"))
                            .connected(1, 2)
                            .connector(
                                    ConnectorSnapshot.Status.DISCONNECTED,
                                    DeliveryProblem.Cause.CLIENT_ID_CONFLICT,
                                    "refused")
                            .local(Local.REFUSED, "not authorized")
                            .paused()
                            .build(),
                    bridge("off").disabled().build()),
            null,
            List.of(),
            List.of(),
            List.of());

    @Test
    void roundTripsAView() {
        assertThat(NodeCodec.read(NodeCodec.write(VIEW))).isEqualTo(VIEW);
    }

    @Test
    void peersLearnWhenEachFindingBegan() {
        Instant start = Instant.parse("2026-01-15T12:51:00Z");
        BridgeSnapshot bridge = new Trend().sample(VIEW.bridges().get(0), 0, false, start);

        NodeView read = NodeCodec.read(NodeCodec.write(
                new NodeView("node-a", "i", 17, List.of(bridge), null, List.of(), List.of(), List.of())));

        assertThat(read.bridges().get(0).findings())
                .extracting(BridgeFinding::since)
                .containsOnly(start);
    }

    @Test
    void rejectsAViewWithAMissingName() {
        String text = new String(NodeCodec.write(VIEW), StandardCharsets.UTF_8);

        for (String nameless : List.of(
                text.replace("\"node-a\"", "null"),
                text.replace("\"to-cloud\"", "null"),
                text.replace("\"instance\":\"i\"", "\"instance\":null"))) {
            assertThatThrownBy(() -> NodeCodec.read(text(nameless)))
                    .as(nameless)
                    .isInstanceOf(PeerException.class)
                    .hasMessage("answered a view with something missing");
        }
    }

    @Test
    void defaultsFieldsThatAnOlderReleaseOmits() {
        NodeView view = NodeCodec.read(text(view("""
            [{"name": "a", "enabled": true, "enqueue": 10,
              "buffers": [{"index": 0, "buffered": 3}], "connectors": [{"index": 1, "backlog": 4}]}]
            """)));

        assertThat(view.bridges())
                .containsExactly(new BridgeSnapshot(
                        "a",
                        null,
                        null,
                        true,
                        false,
                        null,
                        new MessageCounts(10, 0, 0, 0, Map.of(), Map.of(), 0, 0, 0, 0, 0),
                        List.of(bufferRow(0, true, false, 3, 0, 0, 0, null)),
                        List.of(connectorRow(1, ConnectorSnapshot.Status.UNKNOWN, 4, 0, 0, null)),
                        LossReport.NONE,
                        BacklogForecast.UNKNOWN,
                        Local.SUBSCRIBED,
                        null,
                        false,
                        false,
                        SourceReport.NONE,
                        LinkReport.NONE,
                        CompletenessReport.NONE,
                        null,
                        null));
    }

    @Test
    void ignoresFieldsThatANewerReleaseAdds() {
        String more = "\"more\":{\"a\":[1]},";
        String newer = new String(NodeCodec.write(VIEW), StandardCharsets.UTF_8)
                .replace("\"protocol\"", more + "\"protocol\"")
                .replace("\"node\"", more + "\"node\"")
                .replace("\"name\"", more + "\"name\"")
                .replace("\"index\"", more + "\"index\"");

        assertThat(newer).contains("\"view\":{" + more, "[{" + more + "\"index\"");
        assertThat(NodeCodec.read(text(newer))).isEqualTo(VIEW);
    }

    @Test
    void treatsAnUnknownStateOfANewerReleaseAsAbsent() {
        String newer = new String(NodeCodec.write(VIEW), StandardCharsets.UTF_8)
                .replace("\"disconnected\"", "\"resting\"")
                .replace("\"REFUSED\"", "\"STARTING\"")
                .replace("CLIENT_ID_CONFLICT", "NEWER");

        BridgeSnapshot bridge = NodeCodec.read(text(newer)).bridges().get(0);

        assertThat(bridge.connectors().get(1).status()).isEqualTo(ConnectorSnapshot.Status.UNKNOWN);
        assertThat(bridge.connectors().get(1).cause()).isEqualTo(DeliveryProblem.Cause.OTHER);
        assertThat(bridge.local()).isEqualTo(Local.SUBSCRIBED);
    }

    @Test
    void rejectsMalformedViews() {
        for (String text : List.of(
                "",
                "null",
                "[]",
                "<html>",
                "\"protocol\"",
                "{\"protocol\":\"1\"}",
                "{\"protocol\":2}",
                "{\"protocol\":2,\"view\":null}",
                "{\"protocol\":2,\"view\":[]}",
                view("null"),
                view("[null]"),
                view("[{}]"),
                "[".repeat(5000))) {
            assertThatThrownBy(() -> NodeCodec.read(text(text))).as(text).isInstanceOf(PeerException.class);
        }
    }

    private static byte[] text(String json) {
        return json.getBytes(StandardCharsets.UTF_8);
    }

    private static String view(String bridges) {
        return "{\"protocol\":2,\"view\":{\"node\":\"a\",\"instance\":\"i\",\"uptime_seconds\":1,\"bridges\":" + bridges
                + "}}";
    }
}
