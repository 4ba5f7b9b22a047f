package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Queueing;
import dev.mqttdq.status.Warning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An edit must not send a topic to a remote that it excludes, nor lose one that both configurations send. */
@Tag("slow")
@Tag("simulation")
class SubscriptionEditScenariosTest {

    private static final String WHOLE = bridge("one", "a/#");
    private static final String EAST = bridge("one", "a/east/#");
    private static final String SPLIT = EAST + bridge("two", "a/west/#");
    private static final String MERGED = WHOLE + "bridges.one.renamed_from = two\n";
    private static final String NEW_PREFIX = WHOLE + "local.clientid_prefix = new-\n";
    private static final String LEGACY_CLOUD = "remotes.cloud.proto_ver = v4\n";
    private static final String EXCLUSION = "bridges.one.exclude_topic = \"a/west/#\"\n";
    private static final String VAULT = """
            remotes.vault = ${remotes.cloud} { username = vault }
            bridges.vault { remote = vault, filter_topic = "a/west/#", remote_topic = "vault/${topic}" }
            """;

    private final List<String> published = new ArrayList<>();
    private ScriptedSite site;

    record Edit(String before, String after) {}

    private static String bridge(String name, String filter) {
        return "bridges.%s { remote = cloud, filter_topic = \"%s\", remote_topic = \"${topic}\" }%n"
                .formatted(name, filter);
    }

    static Stream<Named<Edit>> edits() {
        return Stream.of(
                Named.of("widen", new Edit(bridge("one", "a/+/x"), WHOLE)),
                Named.of("narrow", new Edit(WHOLE, bridge("one", "a/+/x"))),
                Named.of("split", new Edit(WHOLE, SPLIT)),
                Named.of("merge", new Edit(SPLIT, MERGED)),
                Named.of("prefix", new Edit(WHOLE, NEW_PREFIX)));
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.local.maxInflight = 5;
        site.local.model.queueing.add(Queueing.DISCARDS_ON_UNSUBSCRIBE);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @MethodSource("edits")
    void theBacklogArrivesInOrderAndDuplicatesEndDespiteSteadyTraffic(Edit edit) {
        restartWithBacklog(edit, 1);
        trickle(10, 1);
        assertNoMoreDuplicates();
        assertDeliveredInOrder("east", "west");
        assertThat(site.bridge("one").status()).isEqualTo(BridgeStatus.OK);
    }

    @ParameterizedTest
    @MethodSource("edits")
    void mosquittoNeedsNoWait(Edit edit) {
        useMosquitto();
        restartWithBacklog(edit, 1);
        trickle(2, 1);
        assertNoMoreDuplicates();
        assertDeliveredInOrder("east", "west");
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "1, false", "2, false"})
    void aBacklogOnASlowLinkIsNotMistakenForSteadyTraffic(int qos, boolean whileStopped) {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(300));
        site.cloud.maxInflight = 1;
        site.cloud.model.queueing.add(Queueing.DISCARDS_ON_UNSUBSCRIBE);
        String down = "bridges.one { source = cloud, remote = local }";
        site.start(EAST + down);
        if (whileStopped) {
            site.stop();
        }
        IntStream.range(0, 200)
                .forEach(i -> site.cloud.model.route(Publication.of("a/east/x", "n" + i, qos, false), null));
        if (whileStopped) {
            site.begin(WHOLE + down);
        } else {
            site.run(ofSeconds(5));
            site.reload(WHOLE + down);
        }
        site.run(Duration.ofMinutes(6));
        assertThat(new HashSet<>(site.local.values("a/#"))).hasSize(200);
        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain("a/east/#");
    }

    @Test
    void aBacklogOfEqualPayloadsIsNotMistakenForDuplicates() {
        limitRemoteSource(ofMillis(300));
        site.start(down(EAST));
        site.stop();
        IntStream.range(0, 900).forEach(any -> site.cloud.publish("a/east/x", "1"));
        site.begin(down(WHOLE));

        assertThat(receivedFromRemote().size()).isEqualTo(900);
    }

    @Test
    void aBacklogWithShortRunsOfEqualPayloadsIsNotMistakenForDuplicates() {
        limitRemoteSource(ofMillis(300));
        site.cloud.loses = (clientId, message) -> false;
        site.start(down(EAST));
        site.stop();
        new Random(1).ints(3_000, 0, 2).forEach(state -> site.cloud.publish("a/east/x", "" + state));
        site.begin(down(WHOLE));
        site.run(Duration.ofMinutes(2));

        assertThat(receivedFromRemote().size()).isEqualTo(3_000);
    }

    @Test
    void duplicatesAfterABacklogEndTheWaitBeforeTheSourceOverflows() {
        limitRemoteSource(ofMillis(300));
        site.start(down(bridge("one", "a/+/x")));
        site.stop();
        publishAtRemote(200, Duration.ZERO);
        site.begin(down(WHOLE));
        publishAtRemote(800, ofMillis(80));

        assertThat(new HashSet<>(receivedFromRemote()).size()).isEqualTo(published.size());
    }

    @Test
    void aBacklogFromRedundantPublishersIsNotMistakenForDuplicates() {
        limitRemoteSource(ofMillis(300));
        site.start(down(EAST));
        site.stop();
        IntStream.range(0, 900).filter(i -> i % 20 != 0).forEach(i -> site.cloud.publish("a/east/x", "n" + i / 2));
        site.begin(down(WHOLE));

        assertThat(receivedFromRemote().size()).isEqualTo(855);
    }

    @Test
    void duplicatesOfAConstantPayloadAmongOtherTopicsEndTheWait() {
        limitRemoteSource(ofMillis(300));
        site.start(down(EAST));
        site.stop();
        site.begin(down(WHOLE));
        for (int i = 0; i < 800; i++) {
            site.cloud.publish("a/east/x", "1");
            site.cloud.publish("a/west/x", "n" + i);
            site.run(ofMillis(70));
        }

        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain("a/east/#");
    }

    @Test
    void duplicatesEndTheWaitOnAFlappingLink() {
        limitRemoteSource(ofMillis(300));
        site.start(down(EAST));
        site.stop();
        site.begin(down(WHOLE));
        for (int cut = 0; cut < 8; cut++) {
            publishAtRemote(120, ofMillis(125));
            site.uplink.cut();
        }

        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain("a/east/#");
    }

    @Test
    void fastDuplicatesAreNotMistakenForABacklog() {
        limitRemoteSource(ofMillis(15));
        site.start(down(EAST) + LEGACY_CLOUD);
        site.reload(down(WHOLE) + LEGACY_CLOUD);
        for (int first = 0; first < 6_000; first += 4) {
            IntStream.range(first, first + 4).forEach(i -> site.cloud.publish("a/east/x", "n" + i));
            site.run(ofMillis(10));
        }

        assertThat(new HashSet<>(receivedFromRemote()).size()).isEqualTo(6_000);
    }

    @ParameterizedTest
    @CsvSource({"'', 60", "remotes.cloud.profile = emqx, 30"})
    void aHandoverWaitsForAPauseAtMostOnce(String profile, int seconds) {
        site.start(down(SPLIT) + LEGACY_CLOUD + profile);
        site.stop();
        site.begin(down(MERGED + "local.clientid_prefix = new-\n") + LEGACY_CLOUD + profile);
        site.run(ofSeconds(seconds));

        assertThat(site.cloud.clientIds()).contains("new-cloud.one").allMatch(clientId -> clientId.startsWith("new-"));
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 8})
    void aReloadBetweenPeriodicBurstsEndsItsDuplicatesSoon(int periodSeconds) {
        limitRemoteSource(ofMillis(300));
        site.start(down(EAST));
        for (int cycle = 0; cycle < 7; cycle++) {
            publishAtRemote(12, ofMillis(100));
            if (cycle == 3) {
                site.reload(down(WHOLE));
            }
            site.run(ofSeconds(periodSeconds));
        }

        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain("a/east/#");
        assertThat(receivedFromRemote()).containsAll(published);
    }

    /** NATS pauses like this if a session has several filters. */
    @Test
    void aLongBacklogMayContinueAfterAPauseOfThirtySeconds() {
        String legacy = "local.proto_ver = v4";
        site.local.maxInflight = 100;
        site.start(EAST + legacy);
        site.stop();
        site.begin(WHOLE + legacy);
        for (int part = 0; part < 2; part++) {
            publish(1_024, 1);
            site.run(ofSeconds(35));
            assertThat(site.local.filtersOf("mqtt-dq-one")).contains("a/east/#");
        }

        site.run(ofSeconds(30));
        assertThat(site.local.filtersOf("mqtt-dq-one")).doesNotContain("a/east/#");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void anEditDuringAPauseOfNatsWaitsForItsEnd(boolean restart, boolean liveTraffic) {
        String legacy = "local.proto_ver = v4";
        site.local.maxInflight = 100;
        site.start(EAST + legacy);
        publish(1_024, 1);
        site.run(ofSeconds(14));
        if (restart) {
            site.stop();
            site.begin(WHOLE + legacy);
        } else {
            site.reload(WHOLE + legacy);
        }
        Runnable halfAMinute = liveTraffic ? () -> trickle(30, 1) : () -> site.run(ofSeconds(30));

        halfAMinute.run();
        assertThat(site.local.filtersOf("mqtt-dq-one")).contains("a/east/#");
        halfAMinute.run();
        assertThat(site.local.filtersOf("mqtt-dq-one")).doesNotContain("a/east/#");
    }

    /** NATS delivers new messages during the pause. */
    @Test
    void duplicatesDoNotShowTheEndOfAPauseOfNats() {
        limitRemoteSource(ofMillis(20));
        site.start(down(EAST) + LEGACY_CLOUD);
        site.stop();
        site.begin(down(WHOLE) + LEGACY_CLOUD);

        publishAtRemote(750, ofMillis(40));
        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).contains("a/east/#");
        publishAtRemote(375, ofMillis(40));
        assertThat(site.cloud.filtersOf("dq-00000000-cloud.one")).doesNotContain("a/east/#");
    }

    @Test
    void aSessionThatKeptUpWaitsForAPauseOfNatsToo() {
        String legacy = "local.proto_ver = v4";
        site.start(EAST + legacy);
        site.reload(WHOLE + legacy);
        trickle(30, 1);
        assertThat(site.local.filtersOf("mqtt-dq-one")).contains("a/east/#");
        trickle(12, 1);
        assertThat(site.local.filtersOf("mqtt-dq-one")).doesNotContain("a/east/#");
    }

    @ParameterizedTest
    @CsvSource({"v4, 80, true", "v5, 40, false"})
    void aTrickleAfterALongBacklogMayBeItsRestOnlyAtNats(String version, int seconds, boolean waits) {
        String protocol = "local.proto_ver = " + version;
        site.start(EAST + protocol);
        site.stop();
        publish(1_024, 1);
        site.begin(WHOLE + protocol);

        trickle(seconds, 1);

        assertThat(site.local.filtersOf("mqtt-dq-one").contains("a/east/#")).isEqualTo(waits);
    }

    @ParameterizedTest
    @MethodSource("edits")
    void aDelayOfZeroNeedsNoWait(Edit edit) {
        site.local.model.queueing.clear();
        restartWithBacklog(new Edit(edit.before, edit.after + delay("0")), 1);
        trickle(2, 1);

        assertThat(pendingUnsubscribe()).isEmpty();
        assertNoMoreDuplicates();
        assertDeliveredInOrder("east", "west");
    }

    @ParameterizedTest
    @MethodSource("edits")
    void aFixedDelayOutlastsTrafficAndSilenceWithoutOverflowingTheNewSession(Edit edit) {
        EmqxPolicy emqx = EmqxPolicy.addTo(site.local.model, site.scheduler);
        restartWithBacklog(new Edit(edit.before, edit.after + delay("15min")), 1);
        trickle(60, 1);
        site.run(ofSeconds(830));
        assertThat(pendingUnsubscribe()).singleElement().asString().contains("local.unsubscribe_delay = 15m");
        assertThat(site.bridge("one").status()).isEqualTo(BridgeStatus.OK);

        site.run(ofSeconds(30));

        assertThat(pendingUnsubscribe()).isEmpty();
        assertThat(emqx.dropped()).isZero();
        assertNoMoreDuplicates();
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aFixedDelayDoesNotHoldABusyNewSession() {
        limitRemoteSource(ofMillis(300));
        site.start(down(WHOLE));
        site.reload(down(NEW_PREFIX) + "remotes.cloud.unsubscribe_delay = 5min");

        publishAtRemote(600, ofMillis(80));

        assertThat(site.cloud.model.sessions.get("new-cloud.one").queued.size()).isLessThan(100);
        assertThat(site.cloud.clientIds()).contains("dq-00000000-cloud.one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"outage", "stall", "disk"})
    void aFixedDelayCountsOnlyTheTimeInWhichTheSessionCanRead(String fault) {
        site.start(EAST);
        site.reload(WHOLE + delay("40s"));
        site.run(ofSeconds(5));
        switch (fault) {
            case "outage" -> site.loopback.setState(Link.State.REFUSING);
            case "stall" -> site.loopback.stall(ofSeconds(50));
            default -> site.hangStorage(ofSeconds(50));
        }
        publish(200, 1);
        site.run(ofSeconds(50));
        site.loopback.setState(Link.State.UP);

        site.run(ofSeconds(20));
        assertThat(site.local.filtersOf("mqtt-dq-one")).contains("a/east/#");
        site.run(ofSeconds(20));
        assertThat(site.local.filtersOf("mqtt-dq-one")).doesNotContain("a/east/#");
        assertDeliveredInOrder("east");
    }

    @ParameterizedTest
    @MethodSource("edits")
    void aReloadOfTheDelayAppliesToARunningWait(Edit edit) {
        restartWithBacklog(new Edit(edit.before, edit.after + delay("1h")), 1);
        site.run();

        site.reload(edit.after + delay("0"));
        site.run(ofSeconds(5));

        assertThat(pendingUnsubscribe()).isEmpty();
        assertNoMoreDuplicates();
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aReloadOfTheDelayAppliesToARemovedBridge() {
        site.start(SPLIT + delay("1h"));
        site.reload(EAST + delay("1h"));
        site.run();
        assertThat(site.local.clientIds()).contains("mqtt-dq-two");

        site.reload(EAST + delay("0"));
        site.run(ofSeconds(10));

        assertThat(site.local.clientIds()).containsExactly("mqtt-dq-one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1h"})
    void theDelayDoesNotApplyToAnExclusion(String value) {
        restartWithBacklog(new Edit(WHOLE, WHOLE + EXCLUSION + bridge("two", "a/west/#") + delay(value)), 1);

        assertDeliveredInOrder("east", "west");
        assertNoMoreDuplicates();
    }

    @Test
    void theWaitEndsAtABrokerThatIgnoresPings() {
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public boolean answersPing() {
                return false;
            }
        });
        restartWithBacklog(new Edit(WHOLE, NEW_PREFIX), 1);
        site.run(Duration.ofMinutes(12));
        assertThat(site.local.clientIds()).containsExactly("new-one");
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aRemovedBridgeStoresTheBacklogOfItsSession() {
        restartWithBacklog(new Edit(SPLIT, EAST), 1);
        site.run();
        site.reload(SPLIT);
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aFilterWhoseTopicsAreNoLongerWantedIsRemovedAtOnce() {
        site.start(WHOLE);
        site.reload(bridge("one", "b/#"));
        assertThat(site.local.filtersOf("mqtt-dq-one")).doesNotContain("a/#");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMergeKeepsQueuedQos0Messages(boolean interrupted) {
        useMosquitto();
        site.local.model.queueing.add(Queueing.QUEUES_QOS_0);
        restartWithBacklog(new Edit(SPLIT, MERGED), 0);
        site.run(ofMillis(500));
        trickle(1, 0);
        if (interrupted) {
            site.stop();
            site.begin(MERGED);
        }
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aRestartDuringAHandoverKeepsTheOrder() {
        site.local.maxInflight = 1;
        restartWithBacklog(new Edit(WHOLE, NEW_PREFIX), 1);
        site.runUntil(() -> site.bridge("one").counts().enqueue() > 0);
        publish(5, 1);
        site.run(ofMillis(10));
        site.stop();
        site.begin(NEW_PREFIX);
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void aMergeKeepsLiveQos0Messages() {
        useMosquitto();
        site.start(SPLIT);
        site.reload(MERGED);
        trickle(5, 0);
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void bridgesWithAnExactClientIdMerge() {
        String one = "remotes.cloud.clientid = site\nbridges.one { source = cloud, remote = local }\n";
        site.cloud.maxInflight = 5;
        site.cloud.model.queueing.add(Queueing.DISCARDS_ON_UNSUBSCRIBE);
        site.start(SPLIT + one + "bridges.two { source = cloud, remote = local }");
        site.stop();
        List<String> backlog = IntStream.range(0, 200).mapToObj(i -> "n" + i).toList();
        backlog.forEach(value -> site.cloud.publish("a/west/x", value));
        site.start(MERGED + one);
        assertThat(site.local.values("a/west/x")).isEqualTo(backlog);
        assertThat(site.cloud.filtersOf("site")).contains("a/#").doesNotContain("a/east/#", "a/west/#");
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "1h"})
    void thePrefixChangesAtABrokerThatRefusesASecondConnection(String value) {
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                boolean taken =
                        connection.broker.sessions.values().stream().anyMatch(session -> session.connection != null);
                return taken ? Verdict.reject(0x97) : Verdict.ACCEPT;
            }
        });
        restartWithBacklog(new Edit(WHOLE, NEW_PREFIX + delay(value)), 1);
        trickle(5, 1);
        assertDeliveredInOrder("east", "west");
        assertThat(site.local.clientIds()).containsExactly("new-one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.vault { server = \"127.0.0.1:1\", username = \"\" }"})
    void anExclusionAppliesAtOnceIfItsTopicsGoToAnotherRemote(String otherServer) {
        restartWithBacklog(new Edit(WHOLE, WHOLE + EXCLUSION + VAULT + otherServer), 1);
        trickle(5, 1);
        assertDeliveredInOrder("east");
        assertThat(site.cloud.values("a/west/#")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void twoEditsMoveTopicsToAnotherRemoteWithoutLossOrLeak(boolean byExclusion, boolean whileStopped) {
        String narrowed = (byExclusion ? WHOLE + EXCLUSION : EAST) + VAULT;
        site.start(WHOLE);
        assertThat(site.plan(narrowed)).singleElement().asString().contains("first add bridge vault");
        site.reload(WHOLE + VAULT);
        assertThat(site.plan(narrowed)).isEmpty();
        if (whileStopped) {
            site.stop();
            publish(200, 1);
            site.begin(narrowed);
        } else {
            site.reload(narrowed);
        }
        trickle(5, 1);
        assertDeliveredInOrder("east");
        assertThat(site.cloud.values("a/west/#")).isEmpty();
        assertThat(site.cloud.values("vault/#")).isEqualTo(published);
    }

    @Test
    void aFilterThatMovesToAnotherRemoteEndsWhenItsSuccessorHasSubscribed() {
        site.start(WHOLE);
        site.reload(bridge("one", "b/#") + VAULT);
        site.run(ofSeconds(1));
        trickle(5, 1);
        assertThat(site.cloud.values("a/west/#")).isEmpty();
    }

    @Test
    void aBridgeThatIsAddedLaterDoesNotReviveRemovedTopics() {
        site.start(WHOLE);
        site.reload(EAST);
        site.reload(EAST + VAULT);
        trickle(5, 1);
        assertThat(site.cloud.values("a/west/#")).isEmpty();
    }

    @Test
    void anExclusionMovesBetweenQueuesOfTheBroker() {
        EmqxPolicy emqx = EmqxPolicy.addTo(site.local.model, site.scheduler);
        emqx.queuesEnabled = true;
        emqx.createsLastValueQueues = false;
        String queue = bridge("one", "$queue/all/a/#");
        restartWithBacklog(new Edit(queue, queue + EXCLUSION + bridge("two", "$queue/west/a/west/#")), 1);
        assertDeliveredInOrder("east", "west");
    }

    @Test
    void thePlanNamesAQueueOfTheBrokerThatIsLeftBehind() {
        site.start(bridge("one", "$queue/all/a/#"));
        assertThat(site.plan(bridge("one", "$queue/east/a/east/#")))
                .singleElement()
                .asString()
                .contains("$queue/all");
        assertThat(site.plan("")).singleElement().asString().contains("$queue/all");
        assertThat(site.plan(bridge("two", "$queue/all"))).isEmpty();
    }

    @Test
    void topicsThatMoveToAnotherRemoteStopAtOnceEvenIfOthersOfTheirFilterStay() {
        site.start(WHOLE);
        site.stop();
        site.begin(EAST + VAULT);
        site.run(ofSeconds(2));
        trickle(5, 1);

        assertDeliveredInOrder("east");
        assertThat(site.cloud.values("a/west/#")).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("edits")
    void aRestartDoesNotOverflowADistantSourceThatIsNearItsCapacity(Edit edit) {
        limitRemoteSource(ofMillis(300));
        site.start(down(edit.before));
        site.stop();
        site.begin(down(edit.after));
        publishAtRemote(1_600, ofMillis(80));

        assertThat(new HashSet<>(receivedFromRemote()).size()).isEqualTo(published.size());
    }

    @Test
    void aRestartWithANewPrefixLosesNothingWhenTheWaitTimesOut() {
        limitRemoteSource(ofMillis(300));
        site.start(down(WHOLE));
        site.stop();
        site.begin(down(NEW_PREFIX));
        publishAtRemote(1_650, ofMillis(400));

        assertThat(receivedFromRemote().stream().distinct().count()).isEqualTo(published.size());
    }

    @Test
    void aRestartWithAMergeKeepsTheOrderUnderSparseTraffic() {
        limitRemoteSource(ofMillis(300));
        site.start(down(SPLIT));
        site.stop();
        IntStream.range(0, 600).forEach(number -> site.cloud.publish("a/west/x", "" + number));
        site.begin(down(MERGED));
        for (int number = 600; number < 650; number++) {
            site.cloud.publish("a/west/x", "" + number);
            site.run(ofSeconds(1));
        }

        assertThat(site.local.values("a/west/x").stream().distinct().map(Integer::valueOf))
                .hasSize(650)
                .isSorted();
    }

    @ParameterizedTest
    @MethodSource("edits")
    void aReloadDoesNotOverflowADistantSourceThatIsNearItsCapacity(Edit edit) {
        limitRemoteSource(ofMillis(300));
        site.start(down(edit.before));
        site.reload(down(edit.after));
        publishAtRemote(750, ofMillis(80));
        assertThat(receivedFromRemote()).containsAll(published).hasSizeLessThan(published.size() + 100);
    }

    @Test
    void aMergeAtARestartDoesNotOverflowTheSurvivingSession() {
        limitRemoteSource(ofMillis(20));
        site.start(down(SPLIT));
        site.stop();
        site.begin(down(MERGED));
        publishAtRemote(1_000, ofMillis(40));
        assertThat(receivedFromRemote().stream().distinct()).isEqualTo(published);
    }

    @Test
    void aLongBacklogKeepsItsOrderThroughAChangeOfPrefix() {
        limitRemoteSource(ofMillis(300));
        site.cloud.maxInflight = 10;
        site.start(down(WHOLE));
        site.stop();
        publishAtRemote(450, Duration.ZERO);
        site.begin(down(NEW_PREFIX));
        publishAtRemote(70, ofSeconds(1));
        assertThat(receivedFromRemote().stream().distinct()).isEqualTo(published);
    }

    @Test
    void theConnectLimitLeavesNoGapThatOverflowsARemoteSource() {
        limitRemoteSource(ofMillis(20));
        site.start(down(WHOLE) + "remotes.cloud.profile = emqx");
        for (int cut = 0; cut < 16; cut++) {
            publishAtRemote(50, ofMillis(40));
            site.uplink.cut();
        }
        publishAtRemote(900, ofMillis(40));
        assertThat(receivedFromRemote()).containsAll(published);
    }

    @Test
    void anOutageDoesNotAbandonThePreviousSession() {
        site.start(WHOLE);
        site.reload(NEW_PREFIX);
        site.loopback.setState(Link.State.REFUSING);
        site.run(ofSeconds(5));
        site.loopback.setState(Link.State.UP);
        site.run();
        assertThat(site.local.clientIds()).containsExactly("new-one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "1h"})
    void theDrainOfAnInstanceDoesNotWaitForACatchUp(String value) {
        site.start(WHOLE);
        site.reload(NEW_PREFIX + delay(value));
        site.drain();
        site.run(ofSeconds(7));
        assertThat(site.local.clientIds()).isEmpty();
    }

    private static String delay(String value) {
        return "local.unsubscribe_delay = " + value + "\n";
    }

    private List<String> pendingUnsubscribe() {
        return site.bridge("one").sourceReport().warnings().stream()
                .filter(warning -> warning.kind().equals("unsubscribe_pending"))
                .map(Warning::message)
                .toList();
    }

    private static String down(String settings) {
        return settings.replace("remote = cloud", "source = cloud, remote = local")
                .replace("local.clientid", "remotes.cloud.clientid");
    }

    /** Common defaults: 20 messages in flight, and 1,000 queued. */
    private void limitRemoteSource(Duration latency) {
        site.uplink = new Link(site.scheduler, site.cloud, latency);
        site.cloud.maxInflight = 20;
        site.cloud.model.queueing.add(Queueing.DISCARDS_ON_UNSUBSCRIBE);
        site.cloud.loses = (clientId, message) ->
                site.cloud.model.sessions.get(clientId).queued.size() >= 1_000;
    }

    private void publishAtRemote(int count, Duration interval) {
        for (int i = 0; i < count; i++) {
            String value = "n" + published.size();
            published.add(value);
            site.cloud.publish("a/east/x", value);
            site.cloud.publish("a/west/x", value);
            site.run(interval);
        }
    }

    private List<String> receivedFromRemote() {
        site.run();
        return site.local.values("a/east/x");
    }

    private void useMosquitto() {
        site.local.model.queueing.clear();
        site.local.identifyAsMosquitto();
    }

    private void restartWithBacklog(Edit edit, int qos) {
        site.start(edit.before);
        site.stop();
        publish(200, qos);
        site.begin(edit.after);
    }

    private void publish(int count, int qos) {
        for (int i = 0; i < count; i++) {
            String value = "n" + published.size();
            published.add(value);
            site.local.model.route(Publication.of("a/east/x", value, qos, false), null);
            site.local.model.route(Publication.of("a/west/x", value, qos, false), null);
        }
    }

    private void trickle(int seconds, int qos) {
        for (int i = 0; i < seconds * 10; i++) {
            publish(1, qos);
            site.run(ofMillis(103));
        }
    }

    private void assertNoMoreDuplicates() {
        site.local.publish("a/west/x", "once");
        site.run();
        assertThat(site.cloud.values("a/west/x")).containsOnlyOnce("once");
    }

    /** Two bridges keep no order between them, so after a split only completeness counts. */
    private void assertDeliveredInOrder(String... sides) {
        site.run();
        for (String side : sides) {
            List<String> first = site.cloud.values("a/" + side + "/x").stream()
                    .filter(published::contains)
                    .distinct()
                    .toList();
            assertThat(first.size()).as(side).isEqualTo(published.size());
            if (side.equals("east") || !site.local.clientIds().contains("mqtt-dq-two")) {
                assertThat(first).as(side).isEqualTo(published);
            }
        }
    }
}
