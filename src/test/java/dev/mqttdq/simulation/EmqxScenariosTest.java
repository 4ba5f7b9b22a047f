package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.status.Warning;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The production bridges between two brokers that behave like EMQX, in virtual time. */
@Tag("slow")
class EmqxScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            """;

    private ScriptedSite site;
    private EmqxPolicy local;
    private EmqxPolicy cloud;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        local = EmqxPolicy.addTo(site.local.model, site.scheduler);
        cloud = EmqxPolicy.addTo(site.cloud.model, site.scheduler);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource({"5, ''", "70, ''", "70, local.profile = emqx"})
    void reportsTheDropsOfABurstBeforeAndAfterTheFirstCounter(int seconds, String setting) {
        site.begin(UP + setting);
        site.run(Duration.ofSeconds(seconds));

        publish(20_000, 1, false);
        site.run();

        assertThat(site.bridge("up").statusReason()).contains("dropped " + (20_000 - delivered()) + " messages");
        assertThat(site.bridge("up").advice()).contains("max_mqueue_len", "force_shutdown");
        assertThat(site.bridge("up").counts().drop()).isZero();
    }

    @Test
    void keepsTheCountersOfSeveralNodesApart() {
        site.start(UP);

        for (String count : List.of("500", "500", "507")) {
            site.local.publish(EmqxPolicy.counterTopic("other"), count);
            site.run();
        }

        assertThat(site.bridge("up").sourceReport().sourceDropped()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({"true, broker_drops", "false, broker_queue_full"})
    void reportsAnOverflowDuringDowntimeAlthoughTrafficContinues(boolean readable, String warning) {
        local.denied = filter -> !readable && filter.startsWith("$SYS");
        site.start(UP);
        site.stop();
        publish(3_000, 1, false);

        site.begin(UP);
        trickle(readable ? 3_000 : 500, Duration.ofMillis(20), false);

        assertThat(warnings()).contains(warning);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.PARTIAL);
    }

    @Test
    void namesForceShutdownWhenTheSessionIsDestroyed() {
        local.maxQueueLength = 1_000_000;
        site.start(UP);
        site.stop();
        publish(50_000, 1, false);

        site.start(UP);

        assertThat(delivered()).isZero();
        assertThat(site.bridge("up").advice()).contains("force_shutdown.enable = false");
    }

    @Test
    void theSettingsOfTheManualKeepALongBacklog() {
        Config manual = ConfigFactory.parseString(ManualPage.read(Path.of("docs/migration/from-emqx.md"))
                .blocks("ini")
                .get(0));
        local.maxQueueLength = manual.getInt("mqtt.max_mqueue_len");
        local.forceShutdown = manual.getBoolean("force_shutdown.enable");
        site.start(UP);
        site.stop();
        publish(50_000, 1, false);

        site.start(UP);
        site.runUntil(() -> site.local.model.sessions.values().stream().allMatch(session -> session.queued.isEmpty()));
        site.run();

        assertThat(delivered()).isEqualTo(50_000);
        assertThat(warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeniedCounterIsReportedAndDelaysNoMessage(boolean disconnects) {
        local.denied = filter -> filter.startsWith("$SYS");
        local.disconnectsOnDenial = disconnects;
        site.begin(UP);
        site.runUntil(() -> site.local.subscribeRequests.contains("a/#"));

        for (int sent = 1; sent <= 20; sent++) {
            trickle(1, Duration.ofMillis(300), false);
            assertThat(site.bridge("up").counts().enqueue()).isGreaterThanOrEqualTo(sent);
        }

        assertThat(warnings()).containsExactly("loss_unobservable");
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
        assertThat(site.local.subscribeRequests).filteredOn(local.denied).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @CsvSource({"'', false", "'', true", "local.profile = emqx, false"})
    void restoresRetainedMessages(String setting, boolean busy) {
        site.local.retain(1, "a/state", "old");

        site.begin(UP + "bridges.up.restore_retained = true\n" + setting);
        trickle(busy ? 180 : 1, Duration.ofMillis(500), busy);
        site.run(Duration.ofSeconds(10));

        assertThat(site.cloud.values("a/state")).containsExactly("old");
        site.duringOutage(site.cloud::restart);
        assertThat(site.cloud.model.retained).containsKey("a/state");
    }

    @ParameterizedTest
    @CsvSource({"0, true", "5000, false"})
    void theProfilePacesTheRetainedMessagesOfAllBridges(int rate, boolean allRetained) {
        site.start(UP + """
                remotes.cloud { profile = emqx, profile_limits.max_retained_rate = %d }
                bridges.b = ${bridges.up} { remote_topic = "b/${topic}" }
                bridges.c = ${bridges.up} { remote_topic = "c/${topic}" }
                """.formatted(rate));

        publish(1_000, 1, true);
        site.run();

        assertThat(site.cloud.published("#")).hasSize(3_000);
        assertThat(site.cloud.model.retained.size() == 3_000).isEqualTo(allRetained);
    }

    @ParameterizedTest
    @CsvSource({"remotes.cloud.profile = emqx, 20", "bridges.up.remote_session = persistent, 0"})
    void onlyACleanSessionDeliversQos2AfterALinkCut(String setting, int expected) {
        site.start(UP + "bridges.up { remote_qos = 2, max_inflight = 32 }\n" + setting);
        site.uplink.setState(Link.State.SILENT);
        publish(20, 2, false);
        site.run(Duration.ofSeconds(1));

        site.duringOutage(() -> {});

        assertThat(delivered()).isEqualTo(expected);
    }

    @Test
    void theCloudProfileHasTheSameRetainedRate() {
        assertThat(Profile.EMQX_CLOUD.maxRetainedRate())
                .isEqualTo(Profile.EMQX.maxRetainedRate())
                .isPositive();
    }

    @Test
    void theProfileRefusesAPersistentSessionWithQos2() {
        assertThatThrownBy(() -> site.begin(UP
                        + "remotes.cloud.profile = emqx, bridges.up { remote_session = persistent, remote_qos = 2 }"))
                .hasMessageContaining("acknowledges and discards QoS 2");
    }

    @ParameterizedTest
    @CsvSource({"$queue/q/a/#, true", "$queue/q, true", "$queue/a/+, false"})
    void forwardsFromAQueueOfTheBroker(String filter, boolean queuesEnabled) {
        local.queuesEnabled = queuesEnabled;
        local.createsLastValueQueues = false;
        site.start(UP + "bridges.up.filter_topic = \"" + filter + "\"");

        publish(100, 1, false);
        site.run();

        assertThat(delivered()).isEqualTo(100);
        assertThat(site.bridge("up").counts().enqueue()).isEqualTo(100);
    }

    @Test
    void namesTheReceiveMaximumAsTheBottleneck() {
        local.maxQueueLength = 8_000;
        site.uplink = new Link(site.scheduler, site.cloud, Duration.ofMillis(150));
        site.start(UP);

        publish(8_000, 1, false);
        site.run(Duration.ofSeconds(10));

        assertThat(site.bridge("up").advice()).contains("Receive Maximum", "mqtt.max_inflight", "pool_size");
        site.run();
        assertThat(site.bridge("up").advice()).isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            100  | remotes.cloud.profile = emqx                                             | 0
            30   | remotes.cloud { profile = emqx, profile_limits.max_inflight_qos2 = 30 }  | 0
            100  | remotes.cloud { profile = emqx, profile_limits.max_inflight_qos2 = 500 } | 1
            100  | ''                                                                       | 1
            100  | remotes.cloud.connections = 1                                            | 1
            100  | bridges.up.remote_session = persistent                                   | 1
            30   | ''                                                                       | 3
            1000 | ''                                                                       | 0
            """)
    void drainsAQos2BacklogWithinALimitThatTheBrokerDoesNotAnnounce(int limit, String setting, int closes) {
        local.maxQueueLength = 2_000;
        cloud.maxInflight = 1_000;
        cloud.maxAwaitingRelease = limit;
        site.start(UP + "bridges.up { pool_size = 1, max_inflight = 1000, max_publish_rate = 0 }\n" + setting);
        site.pause("up", true);
        publish(2_000, 2, false);
        site.run();

        site.pause("up", false);

        assertThat(site.bridge("up").connectors().get(0).reconnects()).isEqualTo(closes);
        assertThat(site.cloud.published("a/#").stream()
                        .map(Publication::topic)
                        .distinct()
                        .count())
                .isEqualTo(2_000);
        assertThat(delivered()).isLessThanOrEqualTo(2_000 + closes * limit);
        assertThat(warnings().contains("inflight_limited")).isEqualTo(closes > 0);
    }

    @Test
    void aRestartIsALostSessionAndNoFurtherDrop() {
        site.start(UP);
        publish(1_100, 1, false);
        site.run();
        long dropped = local.dropped();

        local.restart();
        site.run();

        assertThat(warnings()).contains("session_lost");
        assertThat(site.bridge("up").sourceReport().sourceDropped()).isEqualTo(dropped);
    }

    @ParameterizedTest
    @CsvSource({"'', 2000", "mq.enable = auto, 0", "mq.auto_create.lastvalue = {}, 1"})
    void aQueueOfTheBrokerNeedsTheSettingsOfTheManual(String leftAtDefault, int expected) {
        Config settings =
                ConfigFactory.parseString(ManualPage.read(Path.of("docs/migration/from-emqx.md"))
                                .blocks("ini")
                                .get(1) + "\n" + leftAtDefault);
        local.queuesEnabled =
                settings.getAnyRef("mq.enable").equals(true) && settings.hasPath("mq.auto_create.regular");
        local.createsLastValueQueues =
                !settings.getAnyRef("mq.auto_create.lastvalue").equals(false);
        String bridge = UP + "bridges.up.filter_topic = \"$queue/q/a/#\"";
        site.start(bridge);
        site.stop();
        publish(2_000, 1, false);

        site.start(bridge);

        assertThat(delivered()).isEqualTo(expected);
    }

    @Test
    void waitsWhileTheBrokerLoadsALargeSession() {
        site.start(UP);
        site.stop();
        publish(900, 1, false);
        local.resumeTime = Duration.ofSeconds(50);

        site.begin(UP);
        site.run(Duration.ofSeconds(40));
        assertThat(warnings()).containsExactly("session_resuming");
        assertThat(site.bridge("up").advice()).startsWith("Do not restart");
        site.run();

        assertThat(delivered()).isEqualTo(900);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aSharedConnectionWaitsForTheConnackOfALargeSessionToo() {
        String shared = UP + """
                remotes.cloud.clientid = site
                bridges.down { source = cloud, remote = local, filter_topic = "c/#", remote_topic = "${topic}" }
                """;
        site.start(shared);
        site.stop();
        site.cloud.publish("c/1", "queued");
        cloud.loadTime = Duration.ofSeconds(70);

        site.begin(shared);
        site.run(Duration.ofSeconds(40));
        assertThat(site.bridge("down").advice()).startsWith("Do not restart");
        cloud.loadTime = Duration.ZERO;
        site.run();

        assertThat(site.local.values("c/1")).containsExactly("queued");
    }

    @Test
    void waitsForTheConnackOfALargeSession() {
        site.start(UP);
        site.stop();
        publish(900, 1, false);
        local.loadTime = Duration.ofSeconds(70);

        site.begin(UP);
        site.run(Duration.ofSeconds(40));
        assertThat(warnings()).containsExactly("session_resuming");
        assertThat(site.bridge("up").advice()).startsWith("Do not restart");
        local.loadTime = Duration.ZERO;
        site.run();

        assertThat(delivered()).isEqualTo(900);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aLostSessionIsNoLossForAQueueOfTheBroker() {
        local.queuesEnabled = true;
        site.start(UP + "bridges.up.filter_topic = \"$queue/q/a/#\"");
        local.restart();
        site.run();

        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
        assertThat(site.bridge("up").sourceReport().sessionsLost()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "local.profile = emqx"})
    void theCounterDisplacesNoMessageDuringDowntime(String setting) throws IOException {
        local.counterInterval = Duration.ofSeconds(1);
        site.start(UP + setting);
        site.crash();
        publish(100, 1, false);
        site.run(Duration.ofHours(1));

        site.start(UP + setting);

        assertThat(delivered()).isEqualTo(100);
        assertThat(warnings()).isEmpty();
        site.stop();
        assertThat(site.local.clientIds()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "local.watch_drops = false"})
    void removesTheCounterFromTheSessionOfAnEarlierRelease(String setting) {
        site.start(UP + setting);
        site.stop();
        ModelBroker.Session session =
                site.local.model.sessions.values().iterator().next();
        session.subscriptions.put(EmqxPolicy.counterTopic("+"), session.subscriptions.get("a/#"));

        site.start(UP + setting);

        assertThat(site.local.filtersOf(session.clientId)).containsExactly("a/#");
    }

    @Test
    void theCounterNeverDestroysASessionThatTheBrokerNamesAfterTheUser() {
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                connection.clientId = "user";
                return Verdict.ACCEPT;
            }
        });
        site.start(UP);
        trickle(600, Duration.ofSeconds(1), false);

        assertThat(site.cloud.published("a/#")).hasSizeGreaterThanOrEqualTo(600);
        assertThat(site.bridge("up").sourceReport().sessionsLost()).isZero();
        assertThat(warnings()).containsExactly("loss_unobservable");
    }

    @Test
    void aBrokerThatAnswersPingsIsNotLoadingItsSession() {
        site.start(UP);
        site.stop();
        BrokerPolicy noSuback = new BrokerPolicy() {
            @Override
            public boolean answersSubscribe() {
                return false;
            }
        };
        site.local.model.policies.add(noSuback);
        site.begin(UP + "bridges.up.filter_topic = \"b/#\"");
        site.run(Duration.ofSeconds(40));

        site.local.model.policies.remove(noSuback);
        site.run();
        site.local.publish("b/1", "new");
        site.run();

        assertThat(site.cloud.values("b/1")).containsExactly("new");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aStallDoesNotBunchRetainedMessagesAboveTheBrokersRate() {
        local.maxQueueLength = 5_000;
        site.start(UP + "remotes.cloud.profile = emqx, bridges.up.remote_qos = 0");
        publish(5_000, 1, true);
        site.run(Duration.ofSeconds(2));

        site.uplink.stall(Duration.ofSeconds(6));
        site.run(Duration.ofSeconds(20));

        assertThat(site.cloud.model.retained.size()).isEqualTo(5_000);
    }

    @Test
    void aNewBridgeDoesNotReportTheEarlierDropsOfOtherClients() {
        site.begin(UP);
        trickle(1_500, Duration.ofMillis(20), false);

        site.local.publish(EmqxPolicy.counterTopic("other"), "7000");
        site.run();

        assertThat(warnings()).isEmpty();
    }

    @Test
    void thePrefixOfAQueueDoesNotExcuseALoss() {
        site.start(UP + "bridges.up.filter_topic = \"$queue/a/#\"");
        publish(3_000, 1, false);
        site.run();
        local.restart();
        site.run();
        assertThat(site.bridge("up").sourceReport().warnings())
                .filteredOn(Warning::lost)
                .extracting(Warning::kind)
                .contains("session_lost", "broker_drops");
    }

    @Test
    void theFirstMessageShowsThatALostSessionHadNoQueue() {
        site.start(UP + "bridges.up.filter_topic = \"$queue/a/#\"");
        local.restart();
        site.run();
        trickle(1, Duration.ofSeconds(2), false);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.PARTIAL);
        assertThat(site.bridge("up").sourceReport().sessionsLost()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"'', 9", "'', 45", "local.profile = emqx, 9", "local.profile = emqx, 45", "local.proto_ver = v4, 20"})
    void subscribesAtOnceWhenTheBrokerReturnsBehindAPortMapping(String setting, int downSeconds) {
        site.start(UP + setting);
        site.loopback.onConnect = Link.Connection::close;
        local.restart();
        site.run(Duration.ofSeconds(downSeconds));

        site.loopback.onConnect = connection -> {};
        site.run(Duration.ofMillis(500));

        trickle(1, Duration.ofSeconds(1), false);
        assertThat(delivered()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"'', 55, 70", "local.profile = emqx, 10, 14"})
    void aCloseAfterEachConnectIsRetriedWithinTheLimits(String setting, int atLeast, int atMost) {
        site.start(UP + setting);
        ConnectWatch connects = new ConnectWatch(site.scheduler);
        site.local.model.policies.add(connects);
        site.local.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.CLOSE;
            }
        });

        local.restart();
        site.run();

        assertThat(connects.peakPerMinute()).isBetween(atLeast, atMost);
    }

    @Test
    void theProfileAvoidsABanAndLongGaps() {
        ConnectWatch connects = flapAtABrokerThatBans(
                "local.profile = emqx",
                () -> assertThat(site.local.model.sessions.get("mqtt-dq-up").queued)
                        .hasSizeLessThan(8));
        site.run();
        assertThat(connects.bansSoFar()).isZero();
        assertThat(delivered()).isGreaterThanOrEqualTo(90);
    }

    @ParameterizedTest
    @ValueSource(strings = {"v4", "v5"})
    void namesTheBanThatHasDestroyedTheSession(String version) {
        flapAtABrokerThatBans("local.proto_ver = " + version, () -> {});
        site.run(ConnectWatch.BAN);
        assertThat(site.bridge("up").statusReason()).contains("no longer has the session", " ban");
        assertThat(site.bridge("up").advice())
                .contains("max_connects_per_minute")
                .doesNotContain("persistence");
    }

    private ConnectWatch flapAtABrokerThatBans(String setting, Runnable check) {
        ConnectWatch connects = new ConnectWatch(site.scheduler);
        connects.bans = true;
        connects.banDestroysSession = true;
        site.local.model.policies.add(connects);
        site.start(UP + setting);
        for (int cut = 0; cut < 90; cut++) {
            trickle(1, Duration.ofSeconds(2), false);
            check.run();
            site.loopback.cut();
        }
        return connects;
    }

    private void publish(int count, int qos, boolean retain) {
        IntStream.range(0, count)
                .forEach(i -> site.local.model.route(Publication.of("a/" + i, "x", qos, retain), null));
    }

    private void trickle(int count, Duration interval, boolean retain) {
        for (int i = 0; i < count; i++) {
            publish(1, 1, retain);
            site.run(interval);
        }
    }

    private int delivered() {
        return site.cloud.published("a/#").size();
    }

    private List<String> warnings() {
        return site.bridge("up").sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
    }
}
