package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static dev.mqttdq.egress.ConnectorSnapshot.Status.CONNECTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.DropReason;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class FindingListTest {

    private static final Instant NOON = Instant.parse("2026-01-15T12:51:00Z");
    private static final Instant LATER = NOON.plusSeconds(300);

    @Test
    void aHealthyBridgeHasNoFinding() {
        assertThat(healthy("a").build().findings()).isEmpty();
    }

    @Test
    void eachProblemHasItsOwnDetailAndRemedy() {
        BridgeSnapshot bridge = down().losing(DropReason.OVERFLOW, 5)
                .local(Local.DISCONNECTED, "timeout")
                .build();

        assertThat(bridge.findings())
                .extracting(BridgeFinding::title, BridgeFinding::detail, BridgeFinding::advice)
                .containsExactly(
                        tuple(
                                "Messages are being lost",
                                "overflow (the queue has reached queue.max_total_bytes, so its oldest messages are dropped)",
                                "Raise queue.max_total_bytes (if it is auto, free disk space), or restore or speed up delivery to the remote"),
                        tuple(
                                "All connections are down",
                                "refused",
                                "Check that the remote is reachable and accepts the credentials"),
                        tuple(
                                "The local broker is not connected",
                                "timeout",
                                "Check that the local broker is reachable and accepts the credentials"));
    }

    @Test
    void aLossKeepsItsTimeWhenAnOutageBegins() {
        Trend trend = new Trend();
        trend.sample(healthy("a").losing(DropReason.TOO_LARGE, 1).build(), 0, false, NOON);

        BridgeSnapshot bridge =
                trend.sample(down().losing(DropReason.TOO_LARGE, 1).build(), 0, false, LATER);

        assertThat(bridge.findings())
                .extracting(BridgeFinding::kind, BridgeFinding::since)
                .containsExactly(tuple("dropping", NOON), tuple("none_connected", LATER));
    }

    @Test
    void aProblemThatReturnsHasANewTime() {
        Trend trend = new Trend();
        trend.sample(down().build(), 0, false, NOON);
        trend.sample(healthy("a").build(), 0, false, NOON.plusSeconds(1));

        assertThat(trend.sample(down().build(), 0, false, LATER).findings())
                .extracting(BridgeFinding::since)
                .containsExactly(LATER);
    }

    @Test
    void severalNodesReportTheEarliestTime() {
        BridgeSnapshot late = new Trend().sample(down().build(), 0, false, LATER);
        BridgeSnapshot early = new Trend().sample(down().build(), 0, false, NOON);

        assertThat(late.plus(early).findings()).extracting(BridgeFinding::since).containsExactly(NOON);
    }

    @Test
    void theApiShowsTimesOnlyInTheList() {
        BridgeSnapshot bridge = new Trend().sample(down().build(), 0, false, NOON);

        assertThat(JsonMapper.shared().writeValueAsString(bridge))
                .contains("\"findings\":[{\"kind\":\"none_connected\"")
                .doesNotContain("finding_starts");
    }

    @Test
    void aStallThatAnOutageCausesIsNotListed() {
        assertThat(kinds(stalled().disconnected("refused"))).containsExactly("none_connected");
    }

    @Test
    void eachWarningOfTheSourceIsListedOnce() {
        BridgeSnapshotBuilder bridge = healthy("a")
                .warning(WarningKind.SESSION_LOST.with("no session", "persist it"))
                .warning(WarningKind.QOS_DOWNGRADED.with("only QoS 0", "allow QoS 1"));

        assertThat(kinds(bridge)).containsExactly("session_lost", "qos_downgraded");
    }

    @Test
    void invalidTopicsHideNoRejection() {
        BridgeSnapshotBuilder bridge = stalled()
                .connector(CONNECTED, Cause.INVALID_TOPIC, "stray has no level 3")
                .connector(CONNECTED, Cause.REJECTED, "refused with 135");

        assertThat(bridge.build().statusReason())
                .startsWith("The remote refuses some messages")
                .endsWith("refused with 135");
        assertThat(kinds(bridge)).containsExactly("refusing", "invalid_topics");
    }

    @Test
    void invalidTopicsAloneAreNoProblemOfTheRemote() {
        assertThat(kinds(stalled().connector(CONNECTED, Cause.INVALID_TOPIC, "stray has no level 3")))
                .containsExactly("invalid_topics");
    }

    private static BridgeSnapshotBuilder down() {
        return bridge("a").buffer(0).disconnected("refused");
    }

    private static BridgeSnapshotBuilder stalled() {
        return bridge("a")
                .buffer(bufferRow(0, true, false, 5, 100, 1_000, 60_000, null))
                .sinceAcknowledgedMillis(60_000);
    }

    private static List<String> kinds(BridgeSnapshotBuilder bridge) {
        return bridge.build().findings().stream().map(BridgeFinding::kind).toList();
    }
}
