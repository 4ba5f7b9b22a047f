package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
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

/** Subscribing, resuming and ending source sessions, with the production bridges in virtual time. */
@Tag("slow")
@Tag("ci")
class SessionScenariosTest {

    private static final String SHARED = "remotes.cloud.clientid = device\n";

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    private static String down(String name, String filters) {
        return "bridges.%s { source = cloud, remote = local, filter_topic = %s, remote_topic = \"${topic}\" }%n"
                .formatted(name, filters);
    }

    /** A session that replays retained messages when it subscribes again. */
    private String replaying(String version, int retainHandling) {
        site.cloud.supportsV5 = !version.equals("auto");
        return "remotes.cloud { proto_ver = %s, retain_handling = %d }%n".formatted(version, retainHandling);
    }

    @ParameterizedTest
    @CsvSource({"v4, 1", "v5, 0"})
    void onlyARefusedFilterIsRequestedAgain(String version, int retainHandling) {
        site.cloud.retain(1, "cmd/door", "open");
        site.cloud.refused.add("secret");

        site.start(replaying(version, retainHandling) + down("down", "[\"cmd/#\", secret]"));
        site.duringOutage(() -> {});

        assertThat(site.bridge("down").statusReason()).contains("refuses secret");
        assertThat(site.cloud.subscribeRequests).containsOnlyOnce("cmd/#");
        assertThat(site.local.values("cmd/door")).containsExactly("open");

        site.cloud.refused.clear();
        site.run(Duration.ofMinutes(10));
        assertThat(site.bridge("down").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aFilterThatClosesTheConnectionIsNamedAndTheOthersWork() {
        site.cloud.fatal.addAll(List.of("bad", "worse"));

        site.begin(replaying("v4", 1) + down("down", "[bad, worse, \"cmd/#\"]"));
        site.runUntil(() -> site.cloud.subscribeRequests.contains("bad"));

        boolean named = false;
        for (int second = 0; second < 300; second++) {
            site.run(Duration.ofSeconds(1));
            String reason = String.valueOf(site.bridge("down").statusReason());
            assertThat(reason).doesNotContain("client ID");
            named |= reason.contains("bad: it closes the connection");
        }
        assertThat(named).isTrue();
        site.cloud.publish("cmd/door", "close");
        site.run();
        assertThat(site.local.values("cmd/door")).contains("close");
    }

    @ParameterizedTest
    @CsvSource({"v4, 1", "auto, 1", "v5, 0"})
    void reconnectsAndRestartsReplayNothing(String version, int retainHandling) throws IOException {
        String settings = replaying(version, retainHandling) + down("down", "\"cmd/#\"");
        site.cloud.retain(1, "cmd/door", "open");
        site.start(settings);

        site.duringOutage(() -> {});
        site.crash();
        site.start(settings);
        site.duringOutage(site::stop);
        site.start(settings);

        assertThat(site.local.values("cmd/door")).containsExactly("open");
        assertThat(site.cloud.subscribeRequests).containsOnlyOnce("cmd/#");
        assertThat(site.bridge("down").status()).isEqualTo(BridgeStatus.OK);
    }

    @ParameterizedTest
    @CsvSource({"v4, 1", "v5, 0"})
    void subscribesAgainAfterALostConnack(String version, int retainHandling) {
        site.start(replaying(version, retainHandling) + down("down", "\"cmd/#\""));

        loseTheSessionAndTheNextConnack();
        site.uplink.setState(Link.State.UP);
        // The CONNACK of a stored session may take twice the keep-alive.
        site.run(Duration.ofMinutes(3));

        assertReceives();
    }

    @ParameterizedTest
    @CsvSource({"v4, 1", "v5, 0", "v5, 1"})
    void subscribesAgainAfterACrashDuringAnUnansweredConnect(String version, int retainHandling) throws IOException {
        String settings = replaying(version, retainHandling) + down("down", "\"cmd/#\"");
        site.start(settings);

        loseTheSessionAndTheNextConnack();
        site.crash();
        site.start(settings);

        assertReceives();
    }

    @Test
    void subscribesAgainAfterAStopDuringAnUnansweredConnect() {
        String settings = replaying("v4", 1) + down("down", "\"cmd/#\"");
        site.start(settings);

        loseTheSessionAndTheNextConnack();
        site.stop();
        site.uplink.setState(Link.State.UP);
        site.start(settings);

        assertReceives();
    }

    /** Only the stored protocol version shows that {@code auto} will fall back. */
    @ParameterizedTest
    @CsvSource({"v4, 1", "auto, 1", "v5, 0"})
    void subscribesAgainAfterACrashDuringTheFirstConnectOfAProcess(String version, int retainHandling)
            throws IOException {
        String settings = replaying(version, retainHandling) + down("down", "\"cmd/#\"");
        site.start(settings);
        site.stop();
        site.cloud.restart();

        site.begin(settings);
        site.runUntil(() -> site.cloud.clientIds().contains("dq-00000000-cloud.down"));
        site.crash();
        site.start(settings);

        assertReceives();
    }

    private void loseTheSessionAndTheNextConnack() {
        site.cloud.restart();
        site.run(Duration.ofMillis(25));
        site.uplink.setState(Link.State.ONE_WAY);
        site.runUntil(() -> site.cloud.clientIds().contains("dq-00000000-cloud.down"));
    }

    /** The disk cannot record that the filter is unsubscribed. The other bridge keeps the session present. */
    @ParameterizedTest
    @ValueSource(strings = {"bridges.down.enable = false", "bridges.down.filter_topic = changed", ""})
    void receivesAfterAChangeOnAFullDiskIsReverted(String changeOrRemoval) {
        String others = SHARED + replaying("v4", 1) + down("other", "other");
        String settings = others + down("down", "\"cmd/#\"");
        site.start(settings);
        site.stop();

        site.runOnFullDisk(changeOrRemoval.isEmpty() ? others : settings + changeOrRemoval);
        site.start(settings);

        assertReceives();
    }

    private void assertReceives() {
        site.cloud.publish("cmd/door", "close");
        site.run();
        assertThat(site.local.values("cmd/door")).containsExactly("close");
    }

    @Test
    void severalBridgesSubscribeOnOneExactClientId() {
        String settings = SHARED + down("a", "\"a/#\"") + down("b", "\"b/#\"");
        site.start(settings);
        site.stop();
        site.cloud.publish("a/1", "for a");
        site.cloud.publish("b/1", "for b");

        site.start(settings);

        assertThat(site.cloud.clientIds()).containsExactly("device");
        assertThat(List.of(site.bridge("a"), site.bridge("b"))).allSatisfy(bridge -> {
            assertThat(bridge.counts().publish()).isOne();
            assertThat(bridge.counts().drop()).isZero();
        });
    }

    @Test
    void aBridgeThatCannotStoreIsNamedByTheOthersAndCountsItsLostMessages() {
        int messages = 48;
        // The retries of this filter wait for responses, so the connection has to keep reading.
        site.cloud.refused.add("c");
        site.start(SHARED + down("a", "\"a/#\"") + down("b", "\"b/#\"") + down("c", "c"));

        site.hangStorage(Duration.ofMinutes(3));
        // More than a bridge may hold in memory, at a QoS that the broker does not redeliver.
        for (int i = 0; i < messages; i++) {
            site.cloud.retain(0, "b/1", "x".repeat(500_000));
        }
        site.run();
        assertThat(site.bridge("a").statusReason()).contains("not storing its own: b");

        site.run();
        assertThat(site.bridge("b").counts().drop())
                .isPositive()
                .isEqualTo(messages - site.bridge("b").counts().publish());
    }

    /** Draining a removed or disabled bridge must not end the session of the other. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBridgeLeavesASharedSessionWithoutEndingIt(boolean removed) {
        String a = SHARED + down("a", "\"a/#\"");
        String b = down("b", "\"b/#\"");
        site.start(a + b);
        site.stop();
        site.cloud.publish("b/1", "for b");
        site.cloud.publish("a/1", "for a");

        site.start(removed ? a : a + b + "bridges.b.enable = false");

        assertThat(site.cloud.filtersOf("device")).contains("a/#").doesNotContain("b/#");
        assertThat(site.local.values("a/1")).contains("for a");
        assertThat(site.bridge("a").status()).isEqualTo(BridgeStatus.OK);
        assertThat(site.cloud.model.sessionsCreated).isOne();
    }

    /** With one QoS 2 message in flight, the broker's backlog arrives at one message for every two round trips. */
    @Test
    void aPauseInTheBacklogDoesNotEndTheSessionOfARemovedBridge() {
        site.uplink = new Link(site.scheduler, site.cloud, Duration.ofMillis(1_500));
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public int window(int requested) {
                return 1;
            }
        });
        String settings = down("down", "\"cmd/#\"");
        site.start(settings);

        IntStream.range(0, 20)
                .forEach(number ->
                        site.cloud.model.route(ModelBroker.Publication.of("cmd/a", "n" + number, 2, false), null));
        site.reload("");
        site.run();
        site.reload(settings);
        site.run();

        assertThat(site.local.values("cmd/a").stream().distinct()).hasSize(20);
    }

    private void changeShareGroup() {
        site.clustered = true;
        String prefix = "remotes.cloud.clientid_prefix = site-\n";
        site.start(prefix + down("down", "\"cmd/#\""));
        site.reload(prefix + down("down", "\"cmd/+\""));
    }

    private boolean hasEarlierShareGroup() {
        return site.cloud.clientIds().stream()
                .flatMap(clientId -> site.cloud.filtersOf(clientId).stream())
                .anyMatch(filter -> filter.startsWith("$share/") && filter.endsWith("/cmd/#"));
    }

    @Test
    void anEarlierShareGroupStaysWhileItsBacklogArrivesWithPauses() {
        changeShareGroup();
        for (int number = 0; number < 5; number++) {
            site.cloud.publish("cmd/door", "open");
            site.run(Duration.ofSeconds(3));
        }

        assertThat(hasEarlierShareGroup()).isTrue();
        site.runUntil(() -> !hasEarlierShareGroup());
    }

    @Test
    void anEarlierShareGroupStaysWhileNothingCanBeStored() {
        changeShareGroup();
        site.hangStorage(Duration.ofSeconds(45));
        site.cloud.publish("cmd/door", "open");
        site.run(Duration.ofSeconds(40));

        assertThat(hasEarlierShareGroup()).isTrue();
        site.runUntil(() -> !hasEarlierShareGroup());
    }

    @Test
    void anEarlierShareGroupEndsDespiteSteadyTraffic() {
        changeShareGroup();
        for (int second = 0; second < 32; second += 2) {
            site.cloud.publish("cmd/door", "open");
            site.run(Duration.ofSeconds(2));
        }

        assertThat(hasEarlierShareGroup()).isFalse();
    }
}
