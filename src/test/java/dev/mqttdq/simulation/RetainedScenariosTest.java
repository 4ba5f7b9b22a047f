package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Restored retained messages, with the production bridges in virtual time. */
@Tag("slow")
@Tag("ci")
class RetainedScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, proto_ver = v5, filter_topic = "state/#", remote_topic = "${topic}"
              restore_retained = true, pool_size = 1, buffer_pool_size = 1 }
            """;
    private static final String DOWN = """
            bridges.down { source = cloud, remote = local, proto_ver = v5, filter_topic = "state/#", remote_topic = "${topic}"
              pool_size = 1, buffer_pool_size = 1 }
            """;
    private static final String TWO_WAY = UP + DOWN + "bridges.up.site = s1, bridges.down.site = s1\n";

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void theFirstStartForwardsEachRetainedMessageOnce(String version) {
        site.local.retain(1, "state/a", "old");

        site.start(UP + "local { retain_handling = 1, proto_ver = " + version + " }");

        assertThat(site.cloud.values("state/a")).containsExactly("old");
    }

    /** The remote is unreachable, so no restore is due yet, and only the subscription could replay the message. */
    @ParameterizedTest
    @ValueSource(strings = {"v5", "v4"})
    void subscribingReplaysNothingThatARestoreCovers(String version) {
        site.local.retain(1, "state/a", "old");
        site.uplink.setState(Link.State.REFUSING);

        site.start(UP + "local { retain_handling = 1, proto_ver = " + version + " }");

        assertThat(site.local.subscribeRequests).contains("state/#");
        assertThat(site.bridge("up").counts().enqueue()).isZero();
    }

    @Test
    void aRetainedMessageThatHasJustBeenForwardedGetsNoCopy() {
        site.begin(UP);
        site.runUntil(() -> site.local.subscribeRequests.contains("state/#"));

        site.local.retain(1, "state/a", "live");
        site.run();

        assertThat(site.cloud.values("state/a")).containsExactly("live");
    }

    /** The bridge polls the broker's retained drop counter every 5 s. One of these restores begins just before that. */
    @ParameterizedTest
    @ValueSource(ints = {10, 11, 12, 13, 14})
    void aFiltersFirstRetainedMessageIsNotRepeatedAfterANewerOne(int reconnectSecond) {
        site.local.identifyAsMosquitto();
        site.local.retain(0, "$SYS/broker/publish/messages/dropped", "0");
        site.begin(UP);
        site.run(Duration.ofSeconds(reconnectSecond));
        site.local.subscribeRequests.clear();
        site.uplink.cut();
        // The first request for copies takes two SUBSCRIBEs, and gets none.
        site.runUntil(() -> Collections.frequency(site.local.subscribeRequests, "state/#") > 2);
        site.run(Duration.ofMillis(100));

        site.local.retain(1, "state/a", "old");
        site.local.publish("state/a", "new");
        site.run();

        assertThat(site.cloud.values("state/a")).containsExactly("old", "new");
    }

    @Test
    void aCopyFromBeforeAnOutageDoesNotSetTheRemoteBack() {
        site.local.retain(1, "state/a", "old");
        site.start(TWO_WAY);
        site.pause("up", true);
        site.duringOutage(() -> {});
        assertThat(site.bridge("up").counts().enqueue()
                        - site.bridge("up").counts().dequeue())
                .isOne();

        site.duringOutage(() -> {
            site.cloud.retain(0, "state/a", "new");
            site.pause("up", false);
        });

        assertThat(site.cloud.values("state/a")).containsExactly("old", "new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "all"})
    void aCopyNeitherReplacesNorFollowsANewerMessage(String keep) {
        site.local.retain(1, "state/a", "old");
        site.local.retain(1, "state/b", "old");
        site.start(UP + "bridges.up.queue.keep = " + keep);

        site.pause("up", true);
        site.duringOutage(() -> site.local.publish("state/a", "new"));
        site.pause("up", false);

        assertThat(site.cloud.values("state/a")).containsExactly("old", "new");
        assertThat(site.cloud.values("state/b")).containsExactly("old", "old");
    }

    /** At QoS 0 the cloud keeps nothing for the session, so only its retained message has the change. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTwoWayBridgeDoesNotSetTheRemoteBack(int qos) {
        site.local.retain(1, "state/a", "old");
        site.local.retain(1, "state/b", "old");
        site.start(TWO_WAY);

        site.duringOutage(() -> {
            site.cloud.retain(qos, "state/a", "from the cloud");
            site.local.retain(1, "state/b", "from the site");
        });

        assertThat(site.cloud.values("state/a")).containsExactly("old", "from the cloud");
        assertThat(site.local.values("state/a")).endsWith("from the cloud");
        assertThat(site.cloud.values("state/b")).endsWith("from the site");
        assertThat(site.local.values("state/b")).endsWith("from the site");
    }

    @Test
    void aQos0ChangeAtTheSourceDuringAnOutageArrives() {
        site.cloud.retain(0, "state/a", "old");
        site.start(DOWN + "bridges.down.restore_retained = true");

        site.duringOutage(() -> site.cloud.retain(0, "state/a", "new"));

        assertThat(site.local.values("state/a")).containsExactly("old", "new");
    }

    @Test
    void aRestartedLocalBrokerGetsBackItsOwnValuesToo() {
        site.cloud.retain(1, "state/a", "from the cloud");
        site.local.retain(1, "state/b", "from the site");
        site.start(TWO_WAY + "bridges.down.restore_retained = true");

        site.local.restart();
        site.run();

        assertThat(site.local.values("state/a")).containsExactly("from the cloud");
        assertThat(site.local.values("state/b")).containsExactly("from the site");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            enable = true         | remote_topic = "new/${topic}" | new/state/a
            enable = true         | strip_prefix = state/         | a
            remote_retain = false | remote_retain = "${retain}"   | state/a
            """)
    void anEditAfterWhichTheRemoteLacksTheStatesRestoresThem(String before, String after, String topic) {
        site.start(UP + "bridges.up { " + before + " }");
        site.local.retain(1, "state/a", "on");
        site.run();

        site.reload(UP + "bridges.up { " + after + " }");
        site.run();

        assertThat(site.cloud.published(topic))
                .filteredOn(ModelBroker.Publication::retain)
                .hasSize(1);
    }

    @Test
    void anotherEditRestoresNothing() {
        site.local.retain(1, "state/a", "on");
        site.start(UP);

        site.reload(UP + "bridges.up.max_publish_rate = 100");
        site.run();

        assertThat(site.cloud.values("#")).containsExactly("on");
    }

    @Test
    void aRejectedMessageDoesNotCancelTheNextRestore() {
        Restrictions restrictions = new Restrictions(site.scheduler);
        restrictions.denies = "state/denied"::equals;
        site.cloud.model.policies.add(restrictions);
        site.local.retain(1, "state/a", "on");
        site.start(UP + "bridges.up.max_publish_retries = 1");
        site.local.publish("state/denied", "x");
        site.run();
        assertThat(site.bridge("up").counts().drop()).isOne();

        site.cloud.restart();
        site.run();

        assertThat(site.cloud.values("state/a")).containsExactly("on");
    }
}
