package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.MessageCounts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code topic_interval_ms}. Each payload is the second in which it was published. */
@Tag("slow")
@Tag("ci")
class ArrivalIntervalScenariosTest {

    private static final String BY_ARRIVAL = """
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", topic_interval_ms = 60000 }
            """;
    private static final List<String> TOPICS = List.of("a/1", "a/2", "a/3");

    private ScriptedSite site;
    private int second;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "max_publish_rate = 0.5", "buffer_pool_size = 1, max_inflight = 1"})
    void anOutageKeepsOnePointPerIntervalAndTheLastValue(String more) {
        site.start(BY_ARRIVAL + "bridges.up { " + more + " }");

        site.duringOutage(() -> publishFor(20));
        site.run();

        assertOnePointPerMinute(21, 21);
        MessageCounts counts = site.bridge("up").counts();
        assertThat(counts.dropByReason()).containsOnlyKeys("topic_interval");
        assertThat(counts.publish() + counts.drop()).isEqualTo(counts.enqueue());
    }

    @Test
    void liveTrafficIsThinnedAlikeAndStaysOk() {
        site.start(BY_ARRIVAL);

        publishFor(20);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
        site.run();

        assertOnePointPerMinute(21, 21);
    }

    @Test
    void reconnectsAddNoPoints() {
        site.start(BY_ARRIVAL);

        for (int i = 0; i < 60; i++) {
            publishSeconds(20);
            site.uplink.cut();
        }
        site.run();

        assertOnePointPerMinute(20, 22);
    }

    @Test
    void aRejectedTopicKeepsItsPoints() {
        Restrictions restrictions = new Restrictions(site.scheduler);
        site.cloud.model.policies.add(restrictions);
        site.start(BY_ARRIVAL);

        restrictions.denies = "a/1"::equals;
        publishFor(20);
        restrictions.denies = topic -> false;
        site.run();

        assertOnePointPerMinute(21, 21);
    }

    @Test
    void aCrashDuringTheDrainKeepsThePoints() throws IOException {
        String settings = BY_ARRIVAL + "bridges.up.max_publish_rate = 2";
        site.start(settings);
        site.uplink.setState(Link.State.REFUSING);
        publishFor(20);
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> site.cloud.values("a/#").size() >= 30);
        site.run(ofMillis(200));

        site.crash();
        site.start(settings);

        assertOnePointPerMinute(21, 23);
    }

    @Test
    void theSettingAppliesToABacklogThatIsAlreadyQueued() {
        site.start(BY_ARRIVAL + "bridges.up.topic_interval_ms = 0");

        site.duringOutage(() -> {
            publishFor(20);
            site.reload(BY_ARRIVAL);
        });

        assertOnePointPerMinute(21, 21);
    }

    @Test
    void removingTheIntervalSendsAHeldValueAheadOfNewerOnes() {
        site.start(BY_ARRIVAL);
        publishSeconds(10);

        site.reload(BY_ARRIVAL + "bridges.up.topic_interval_ms = 0");
        publishSeconds(2);

        assertThat(points("a/1")).containsExactly(0, 8, 10);
    }

    @Test
    void theLastValueOfAQuietTopicFollowsAtTheEndOfItsInterval() {
        site.start(BY_ARRIVAL);
        publishSeconds(10);

        site.run(ofSeconds(45));
        assertThat(points("a/1")).containsExactly(0);
        site.run(ofSeconds(10));

        assertThat(points("a/1")).containsExactly(0, 8);
    }

    private void assertOnePointPerMinute(int least, int most) {
        for (String topic : TOPICS) {
            List<Integer> points = points(topic).stream().distinct().toList();
            assertThat(points).isSorted().startsWith(0).endsWith(second - 2).hasSizeBetween(least, most);
            for (int i = 1; i < points.size(); i++) {
                assertThat(points.get(i) - points.get(i - 1)).isLessThanOrEqualTo(2 * 60);
            }
        }
    }

    private List<Integer> points(String topic) {
        return site.cloud.values(topic).stream().map(Integer::valueOf).toList();
    }

    private void publishFor(int minutes) {
        publishSeconds((int) ofMinutes(minutes).toSeconds());
    }

    /** Each topic gets a reading every two seconds. */
    private void publishSeconds(int seconds) {
        for (int end = second + seconds; second < end; second += 2) {
            TOPICS.forEach(topic -> site.local.publish(topic, Integer.toString(second)));
            site.run(ofSeconds(2));
        }
    }
}
