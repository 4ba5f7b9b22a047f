package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.connectorRow;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.status.WarningKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("ci")
class StatusRulesTest {

    private static final List<BufferSnapshot.Status> BUFFERS =
            List.of(BufferSnapshot.Status.RUNNING, BufferSnapshot.Status.RUNNING);
    private static final List<ConnectorSnapshot.Status> CONNECTED =
            List.of(ConnectorSnapshot.Status.CONNECTED, ConnectorSnapshot.Status.CONNECTED);
    private static final List<ConnectorSnapshot.Status> HALF =
            List.of(ConnectorSnapshot.Status.CONNECTED, ConnectorSnapshot.Status.DISCONNECTED);
    private static final List<ConnectorSnapshot.Status> NONE =
            List.of(ConnectorSnapshot.Status.DISCONNECTED, ConnectorSnapshot.Status.DISCONNECTED);
    private static final Errors ERRORS = new Errors("no space left", "not authorized", "CONNACK 135");

    /** Made once each, since there are many conditions. */
    private static final Map<List<?>, ConnectorSnapshot> ROWS = new HashMap<>();

    /** What the status depends on, and nothing else. */
    private record Condition(
            boolean enabled,
            List<BufferSnapshot.Status> buffers,
            List<ConnectorSnapshot.Status> connectors,
            Store store,
            Local local,
            boolean paused,
            boolean stalled,
            boolean clusterComplete,
            Errors errors) {

        /** A bridge of which this is true; without partitions, their store is sound. */
        BridgeSnapshot snapshot() {
            return new BridgeSnapshot(
                    "a",
                    "local",
                    "cloud",
                    enabled,
                    paused,
                    null,
                    MessageCounts.NONE,
                    IntStream.range(0, buffers.size())
                            .mapToObj(index -> new BufferSnapshot(
                                    index,
                                    buffers.get(index),
                                    0,
                                    0,
                                    0,
                                    0,
                                    store == Store.SOUND ? null : errors.store(),
                                    store == Store.BROKEN))
                            .toList(),
                    IntStream.range(0, connectors.size())
                            .mapToObj(index -> ROWS.computeIfAbsent(
                                    Arrays.asList(index, connectors.get(index), errors.remote()),
                                    row -> connectorRow(
                                            index,
                                            connectors.get(index),
                                            0,
                                            0,
                                            0,
                                            connectors.get(index) == ConnectorSnapshot.Status.CONNECTED
                                                    ? null
                                                    : errors.remote())))
                            .toList(),
                    LossReport.NONE,
                    BacklogForecast.UNKNOWN,
                    local,
                    errors.local(),
                    stalled,
                    !clusterComplete,
                    SourceReport.NONE,
                    LinkReport.NONE,
                    CompletenessReport.NONE,
                    null,
                    null);
        }
    }

    private enum Store {
        SOUND,
        DAMAGED,
        BROKEN
    }

    private record Errors(
            @Nullable String store,
            @Nullable String local,
            @Nullable String remote) {

        private static final Errors NONE = new Errors(null, null, null);
    }

    /** The contract, written a second time as plainly as it can be. */
    private static BridgeStatus expectedStatus(Condition bridge) {
        boolean missing = bridge.connectors().isEmpty()
                || bridge.buffers().isEmpty()
                || bridge.connectors().contains(ConnectorSnapshot.Status.MISSING)
                || bridge.buffers().contains(BufferSnapshot.Status.MISSING);
        if (!bridge.enabled()) {
            return BridgeStatus.DISABLED;
        }
        if (bridge.local() == Local.OPENING
                && bridge.buffers().isEmpty()
                && bridge.connectors().isEmpty()) {
            return BridgeStatus.PARTIAL;
        }
        if (missing || bridge.store() == Store.BROKEN || bridge.local() == Local.REFUSED) {
            return BridgeStatus.ERROR;
        }
        boolean atBestPartial = bridge.local() != Local.SUBSCRIBED
                || bridge.stalled()
                || bridge.store() == Store.DAMAGED
                || !bridge.clusterComplete();
        if (bridge.connectors().stream().allMatch(state -> state == ConnectorSnapshot.Status.CONNECTED)) {
            return atBestPartial ? BridgeStatus.PARTIAL : BridgeStatus.OK;
        }
        return bridge.connectors().contains(ConnectorSnapshot.Status.CONNECTED)
                        || bridge.connectors().contains(ConnectorSnapshot.Status.PARTIAL)
                ? BridgeStatus.PARTIAL
                : BridgeStatus.DISCONNECTED;
    }

    private static RuntimeState expectedRuntimeState(Condition bridge) {
        if (!bridge.enabled()) {
            return RuntimeState.PURGED;
        }
        return bridge.buffers().isEmpty()
                        || bridge.connectors().isEmpty()
                        || bridge.buffers().contains(BufferSnapshot.Status.MISSING)
                        || bridge.connectors().contains(ConnectorSnapshot.Status.MISSING)
                        || bridge.store() != Store.SOUND
                ? RuntimeState.DEGRADED
                : RuntimeState.RUNNING;
    }

    /** Every combination of everything that matters, with up to two rows each. */
    static Stream<Condition> everyCondition() {
        List<Condition> all = new ArrayList<>();
        for (List<ConnectorSnapshot.Status> connectors : upToTwo(ConnectorSnapshot.Status.values())) {
            for (List<BufferSnapshot.Status> buffers : upToTwo(BufferSnapshot.Status.values())) {
                for (Store store : buffers.isEmpty() ? new Store[] {Store.SOUND} : Store.values()) {
                    for (Local local : Local.values()) {
                        for (int flags = 0; flags < 16; flags++) {
                            all.add(new Condition(
                                    (flags & 1) != 0,
                                    buffers,
                                    connectors,
                                    store,
                                    local,
                                    (flags & 2) != 0,
                                    (flags & 4) != 0,
                                    (flags & 8) != 0,
                                    ERRORS));
                        }
                    }
                }
            }
        }
        return all.stream();
    }

    private static <T> List<List<T>> upToTwo(T[] values) {
        List<List<T>> lists = new ArrayList<>(List.of(List.of()));
        for (T first : values) {
            lists.add(List.of(first));
            for (T second : values) {
                lists.add(List.of(first, second));
            }
        }
        return lists;
    }

    @Test
    void classifiesEveryCombinationAsSpecified() {
        assertThat(everyCondition()).isNotEmpty().allSatisfy(bridge -> {
            assertThat(StatusRules.status(bridge.snapshot())).isEqualTo(expectedStatus(bridge));
            assertThat(StatusRules.runtimeState(bridge.snapshot())).isEqualTo(expectedRuntimeState(bridge));
        });
    }

    @Test
    void givesAReasonExactlyWhenNotOk() {
        assertThat(everyCondition()).allSatisfy(bridge -> {
            if (StatusRules.status(bridge.snapshot()) == BridgeStatus.OK) {
                assertThat(StatusRules.reason(bridge.snapshot())).isNull();
            } else {
                assertThat(StatusRules.reason(bridge.snapshot())).isNotBlank();
            }
        });
    }

    @Test
    void listsAFindingOfItsStatusUnlessOk() {
        assertThat(everyCondition()).allSatisfy(bridge -> {
            BridgeSnapshot snapshot = bridge.snapshot();
            if (snapshot.status() == BridgeStatus.OK) {
                assertThat(snapshot.findings()).isEmpty();
            } else {
                assertThat(snapshot.findings())
                        .extracting(BridgeFinding::status)
                        .contains(snapshot.status());
            }
        });
    }

    @Test
    void isOkWithoutAReasonWhenHealthy() {
        Condition bridge = condition(CONNECTED, Store.SOUND, Local.SUBSCRIBED);

        assertThat(StatusRules.status(bridge.snapshot())).isEqualTo(BridgeStatus.OK);
        assertThat(StatusRules.reason(bridge.snapshot())).isNull();
    }

    @Test
    void namesThePluginsReasons() {
        assertThat(StatusRules.reason(
                        condition(NONE, Store.SOUND, Local.SUBSCRIBED).snapshot()))
                .isEqualTo("All connector slots are disconnected: CONNACK 135");
        assertThat(StatusRules.reason(
                        condition(HALF, Store.SOUND, Local.SUBSCRIBED).snapshot()))
                .isEqualTo("Only part of the connector capacity is connected: CONNACK 135");
        assertThat(StatusRules.reason(
                        condition(List.of(ConnectorSnapshot.Status.MISSING), Store.SOUND, Local.SUBSCRIBED)
                                .snapshot()))
                .isEqualTo("Expected bridge workers are missing: not authorized");
        assertThat(StatusRules.reason(flags(true, false, false, false).snapshot()))
                .isEqualTo("Cluster aggregation is partial");
        assertThat(StatusRules.reason(disabled(Errors.NONE).snapshot())).isEqualTo("Disabled");
    }

    @Test
    void doesNotReportAStartingBridgeAsBroken() {
        BridgeSnapshot opening =
                BridgeSnapshotBuilder.bridge("a").local(Local.OPENING, null).build();
        BridgeSnapshot connecting = BridgeSnapshotBuilder.bridge("a")
                .buffer(0)
                .connector(ConnectorSnapshot.Status.DISCONNECTED, Cause.NOT_CONNECTED_YET, "not connected yet")
                .build();
        BridgeSnapshot down = BridgeSnapshotBuilder.bridge("a")
                .buffer(0)
                .disconnected("refused")
                .build();

        assertThat(opening.starting()).isTrue();
        assertThat(opening.status()).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(opening.statusReason()).isEqualTo("The bridge is starting");
        assertThat(connecting.starting()).isTrue();
        assertThat(down.starting()).isFalse();
        assertThat(down.advice()).startsWith("Check that the remote is reachable");
    }

    @Test
    void reportsThatADisabledBridgeIsNotPurgedYet() {
        Condition bridge = disabled(new Errors(null, "cannot delete /q", null));

        assertThat(StatusRules.status(bridge.snapshot())).isEqualTo(BridgeStatus.DISABLED);
        assertThat(StatusRules.reason(bridge.snapshot()))
                .isEqualTo("Disabled; its queue is not set aside yet: cannot delete /q");
    }

    private static Condition disabled(Errors errors) {
        return new Condition(false, List.of(), List.of(), Store.SOUND, Local.SUBSCRIBED, false, false, true, errors);
    }

    @Test
    void addsTheErrorOfTheFailedComponent() {
        assertThat(StatusRules.reason(
                        condition(CONNECTED, Store.BROKEN, Local.SUBSCRIBED).snapshot()))
                .isEqualTo("A queue partition cannot store messages: no space left");
        assertThat(StatusRules.reason(
                        condition(CONNECTED, Store.SOUND, Local.REFUSED).snapshot()))
                .isEqualTo("The local broker refused the subscription: not authorized");
        assertThat(StatusRules.reason(
                        condition(CONNECTED, Store.SOUND, Local.DISCONNECTED).snapshot()))
                .isEqualTo("The local broker is not connected: not authorized");
    }

    @Test
    void advisesBeforeAQueueIsFull() {
        BridgeSnapshotBuilder bridge = BridgeSnapshotBuilder.healthy("b");
        assertThat(bridge.build().advice()).isNull();

        bridge.outlook(Instant.EPOCH, Instant.EPOCH.plusSeconds(60), null, 0);

        assertThat(bridge.build().advice()).contains("queue.max_total_bytes");
        assertThat(bridge.build().status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void reportsWhichMessageTheRemoteRejects() {
        BridgeSnapshot bridge = BridgeSnapshotBuilder.healthy("b")
                .connector(connectorRow(1, ConnectorSnapshot.Status.CONNECTED, 0, 0, 0, "a message for t was refused"))
                .build();

        assertThat(StatusRules.status(bridge)).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(StatusRules.reason(bridge))
                .isEqualTo("The remote refuses some messages, which are being retried: a message for t was refused");
    }

    @ParameterizedTest
    @CsvSource({
        "CLIENT_ID_CONFLICT, The connection to the remote is unstable, give each site its own clientid_prefix",
        "POISON_SUSPECTED, The connection to the remote is unstable, queued messages stay on disk",
        "REJECTED, The remote refuses some messages, other topics are not affected"
    })
    void classifiesAProblemByItsCauseWhateverItsTextContains(Cause cause, String reason, String advice) {
        String text = "a message for uses the same client ID/the connection fails after publishing was refused";
        BridgeSnapshot bridge = BridgeSnapshotBuilder.healthy("b")
                .connector(ConnectorSnapshot.Status.CONNECTED, cause, text)
                .build();

        assertThat(bridge.statusReason()).startsWith(reason).endsWith(text);
        assertThat(bridge.advice()).endsWith(advice);
    }

    @Test
    void theAdviceOnReceiveMaximumNamesTheSettingOfEachBroker() {
        BridgeSnapshot waiting = BridgeSnapshotBuilder.bridge("b")
                .buffer(BridgeSnapshotBuilder.bufferRow(0, true, false, 100, 1_000, 1L << 30, 10_000, null))
                .connected(0, 20)
                .build();
        LinkReport limited = LinkReport.of(new FlowStats(0, 20, Bottleneck.RECEIVE_MAXIMUM, null), 0);

        assertThat(Records.copy(BridgeSnapshot.class, waiting, Map.of("link", limited))
                        .advice())
                .contains("in mosquitto max_inflight_messages", "in EMQX mqtt.max_inflight");
    }

    @Test
    void advisesOnAClientIdConflictAtTheSource() {
        BridgeSnapshotBuilder bridge =
                BridgeSnapshotBuilder.healthy("b").source("cloud").local(Local.DISCONNECTED, "closed");
        assertThat(bridge.build().advice()).startsWith("Check that the source 'cloud' is reachable");

        bridge.warning(WarningKind.CLIENT_ID_CONFLICT.with("closed", ""));

        assertThat(bridge.build().advice()).endsWith("give each site its own clientid_prefix");
    }

    @Test
    void fallsBackToAnyErrorOfTheBridge() {
        Condition bridge = new Condition(
                true,
                BUFFERS,
                NONE,
                Store.SOUND,
                Local.SUBSCRIBED,
                false,
                false,
                true,
                new Errors(null, "connection refused", null));

        assertThat(StatusRules.reason(bridge.snapshot()))
                .isEqualTo("All connector slots are disconnected: connection refused");
    }

    @ParameterizedTest
    @EnumSource(
            value = Local.class,
            names = {"DISCONNECTED", "SUBSCRIBING", "DRAINING"})
    void isAtBestPartialWithoutLocalSubscription(Local local) {
        assertThat(StatusRules.status(condition(CONNECTED, Store.SOUND, local).snapshot()))
                .isEqualTo(BridgeStatus.PARTIAL);
        assertThat(StatusRules.status(condition(NONE, Store.SOUND, local).snapshot()))
                .isEqualTo(BridgeStatus.DISCONNECTED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void isNeverOkWhileMessagesWaitUnacknowledged(boolean complete) {
        assertThat(StatusRules.status(flags(!complete, true, false, true).snapshot()))
                .isNotEqualTo(BridgeStatus.OK);
        assertThat(StatusRules.reason(flags(false, true, false, false).snapshot()))
                .startsWith("Messages are waiting but the remote has acknowledged none for over 30 s");
    }

    static Stream<List<ConnectorSnapshot.Status>> nobody() {
        return Stream.of(
                List.of(ConnectorSnapshot.Status.UNKNOWN),
                List.of(ConnectorSnapshot.Status.UNKNOWN, ConnectorSnapshot.Status.UNKNOWN));
    }

    @ParameterizedTest
    @MethodSource("nobody")
    void reportsPartialAggregationIfNoNodeResponded(List<ConnectorSnapshot.Status> connectors) {
        assertThat(StatusRules.reason(
                        condition(connectors, Store.SOUND, Local.SUBSCRIBED).snapshot()))
                .isEqualTo("Cluster aggregation is partial");
    }

    private static Condition condition(List<ConnectorSnapshot.Status> connectors, Store store, Local local) {
        return new Condition(true, BUFFERS, connectors, store, local, false, false, true, ERRORS);
    }

    private static Condition flags(boolean incomplete, boolean stalled, boolean paused, boolean disabled) {
        return new Condition(
                !disabled, BUFFERS, CONNECTED, Store.SOUND, Local.SUBSCRIBED, paused, stalled, !incomplete, ERRORS);
    }
}
