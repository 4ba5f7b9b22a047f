package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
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

/** Rare topics and {@code live_first} overtake a backlog. Each payload starts with the number of its message. */
@Tag("slow")
@Tag("ci")
class CurrentFirstScenariosTest {

    private static final String PLAIN = """
            remotes.cloud.max_reconnect_delay_s = 1
            bridges.up { remote = cloud, filter_topic = "a/#" }
            """;
    private static final String LIVE_FIRST = PLAIN + "bridges.up.live_first = true\n";
    private static final String ALARM = "a/alarm";
    private static final int SENSORS = 16;
    private static final int BACKLOG = 3_200;

    private ScriptedSite site;
    private int published;
    private String padding = "";

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "bridges.up.max_publish_rate = 50",
                "bridges.up.max_publish_rate = 0, remotes.cloud.max_bytes_per_second = 2KB",
                "remotes.cloud.connections = 1"
            })
    void theAlarmsOfAnOutageAndNewOnesGoFirst(String limit) {
        collectBacklog(PLAIN + limit);
        publish(ALARM);

        reconnect();
        site.run(ofSeconds(2));
        assertThat(numbers(ALARM)).hasSize(1);

        publish(ALARM);
        site.run(ofSeconds(1));
        assertThat(numbers(ALARM)).hasSize(2);
        assertThatAllArriveOnceAndInOrder();
    }

    @Test
    void anAlarmOvertakesABacklogThatOnlyTheLinkLimits() {
        useSlowLink();
        collectBacklog(PLAIN + "bridges.up.max_publish_rate = 0");
        publish(ALARM);

        reconnect();
        site.run(ofSeconds(2));

        assertThat(numbers(ALARM)).hasSize(1);
    }

    @Test
    void anAlarmOvertakesAReplay() {
        site.start(PLAIN + "bridges.up.queue.keep_delivered = 24h");
        publishReadings(BACKLOG);
        site.run();
        site.beginReplay("up");
        site.run(ofSeconds(3));

        publish(ALARM);
        site.run(ofSeconds(1));

        assertThat(numbers(ALARM)).hasSize(1);
        assertThat(numbers("a/#").size()).isLessThan(2 * BACKLOG);
    }

    @Test
    void aSinglePartitionKeepsItsOrder() {
        collectBacklog(PLAIN + "bridges.up.buffer_pool_size = 1");
        publish(ALARM);

        reconnect();
        site.run();

        assertThat(numbers("a/#")).isSorted().hasSize(published);
    }

    @Test
    void aShortDrainKeepsTheOrderOfItsPartitions() {
        site.start(PLAIN);

        site.duringOutage(() -> {
            publishReadings(1_700);
            publish(ALARM);
        });

        assertThat(site.bridge("up").counts().sentFirst()).isZero();
    }

    @Test
    void theStatusShowsTheAgeOfTheHistoryAndWhatWentFirst() {
        collectBacklog(PLAIN);
        publish(ALARM);
        publish(ALARM);

        reconnect();
        site.run(ofSeconds(3));

        BridgeSnapshot bridge = site.bridge("up");
        assertThat(bridge.counts().sentFirst()).isEqualTo(2);
        assertThat(Duration.ofMillis(bridge.oldestAgeMs())).isGreaterThan(ofMinutes(10));
    }

    @Test
    void aRareTopicKeepsItsOrderThroughRejectionsCutsKillsAndANewPoolSize() throws IOException {
        Restrictions acl = new Restrictions(site.scheduler);
        site.cloud.model.policies.add(acl);
        String slow = PLAIN + "bridges.up.max_publish_rate = 40\n";
        collectBacklog(slow);
        IntStream.range(0, 60).forEach(index -> publish(ALARM));
        acl.denies = ALARM::equals;
        reconnect();
        publishAlarmsFor(10);
        site.uplink.cut();
        publishAlarmsFor(5);
        acl.denies = topic -> false;
        publishAlarmsFor(15);
        site.crash();
        site.begin(slow);
        publishAlarmsFor(10);
        site.reload(slow + "bridges.up.buffer_pool_size = 3");
        publishAlarmsFor(10);

        site.run(ofMinutes(5));

        assertThat(numbers(ALARM).stream().distinct()).isSorted().hasSize(110);
    }

    @Test
    void withLiveFirstANewReadingArrivesAtOnceAndEachOnlyOnce() {
        useSlowLink();
        collectBacklog(LIVE_FIRST);
        reconnect();
        site.run(ofSeconds(3));

        publishReadings(SENSORS);
        site.run(ofSeconds(2));

        assertThat(numbers("a/#")).contains(published - SENSORS, published - 1).hasSizeLessThan(BACKLOG / 2);
        site.run(ofMinutes(5));
        assertThat(numbers("a/#")).doesNotHaveDuplicates().hasSize(published);
    }

    /** With few messages each, all topics of a fleet could count as rare. */
    @ParameterizedTest
    @CsvSource({"100, 100, true", "100, 30, true", "100, 100, false", "100, 30, false"})
    void aNewMessageDoesNotWaitForManyRareTopics(int topics, int each, boolean liveFirst) {
        useSlowLink();
        site.start(liveFirst ? LIVE_FIRST : PLAIN);
        site.uplink.setState(Link.State.REFUSING);
        IntStream.range(0, topics * each).forEach(index -> publish("a/" + index % topics + "/temperature"));
        site.run(ofMinutes(10));
        reconnect();
        site.run(ofSeconds(3));

        String topic = liveFirst ? "a/1/temperature" : ALARM;
        publish(topic);
        site.run(ofSeconds(2));

        assertThat(numbers(topic)).contains(published - 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewMessageOvertakesTheRareTopicsOfTheOutage(boolean liveFirst) {
        useSlowLink();
        collectBacklog(liveFirst ? LIVE_FIRST : PLAIN);
        publishReadings(3 * BACKLOG);
        IntStream.range(0, 1_000).forEach(index -> publish("a/state/" + index % 100));
        site.run(ofMinutes(10));
        reconnect();
        site.run(ofSeconds(2));

        String topic = liveFirst ? "a/1" : ALARM;
        publish(topic);
        site.run(ofSeconds(3));

        assertThat(numbers(topic)).contains(published - 1);
        assertThat(numbers("a/state/#")).hasSizeBetween(100, 900);
    }

    @Test
    void theHistoryKeepsHalfOfALinkThatNewMessagesCouldFill() {
        collectBacklog(LIVE_FIRST + "bridges.up { max_publish_rate = 100, buffer_pool_size = 1 }");
        reconnect();

        for (int second = 0; second < 75; second++) {
            publishReadings(112);
            site.run(ofSeconds(1));
        }

        assertThat(numbers("a/#").stream().filter(number -> number < BACKLOG).count())
                .isEqualTo(BACKLOG);
    }

    @Test
    void withLiveFirstTheRetainedStateEndsCurrentAlsoAfterAKill() throws IOException {
        collectBacklog(LIVE_FIRST);
        IntStream.range(0, 200).forEach(index -> site.local.retain(1, "a/state", "old"));
        site.run(ofSeconds(5));
        reconnect();
        site.run(ofSeconds(2));
        site.local.retain(1, "a/state", "new");
        site.run(ofSeconds(2));

        site.crash();
        site.start(LIVE_FIRST);

        assertThat(site.cloud.model.retained.get("a/state").text()).isEqualTo("new");
    }

    @Test
    void aNewPoisonMessageDoesNotStopTheHistory() {
        hangUpOn("a/poison");
        collectBacklog(LIVE_FIRST);
        reconnect();
        site.run(ofSeconds(2));

        site.local.publish("a/poison", "-1");
        site.run(ofSeconds(90));

        assertThat(numbers("a/#").stream().distinct()).hasSize(published);
    }

    /** While a partition has suspects, all messages of its connection are sent one at a time. */
    @Test
    void suspectsOfTheHistoryDoNotWaitForAStreamOfRareTopics() {
        useSlowLink();
        hangUpOn("a/poison");
        collectBacklog(PLAIN + "bridges.up.pool_size = 1");
        IntStream.range(0, 101).forEach(index -> site.local.publish("a/poison", "-1"));
        publishReadings(BACKLOG);
        reconnect();

        for (int tenth = 0; tenth < 1_200; tenth++) {
            publish("a/order/" + tenth);
            site.run(ofMillis(100));
        }

        assertThat(numbers("a/#").stream().distinct().count()).isGreaterThan(published - 100);
    }

    @Test
    void aStreamOfNewMessagesIsNotSentOneAtATimeAheadOfSuspects() {
        useSlowLink();
        hangUpOn("a/poison");
        collectBacklog(LIVE_FIRST);
        reconnect();
        site.run(ofSeconds(2));

        site.local.publish("a/poison", "-1");
        for (int tenth = 0; tenth < 1_200; tenth++) {
            IntStream.range(0, 4).forEach(index -> publish("a/" + published % SENSORS));
            site.run(ofMillis(100));
        }

        assertThat(numbers("a/#").stream().distinct().count()).isGreaterThan(published - 100);
    }

    private void hangUpOn(String topic) {
        Restrictions restrictions = new Restrictions(site.scheduler);
        restrictions.hangsUpOn = topic::equals;
        site.cloud.model.policies.add(restrictions);
    }

    /** 256 kbit/s, with a round trip of 200 ms. */
    private void useSlowLink() {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(100));
        site.uplink.bytesPerSecond = 32_000;
        padding = " ".repeat(250);
    }

    private void collectBacklog(String settings) {
        site.start(settings);
        site.uplink.setState(Link.State.REFUSING);
        publishReadings(BACKLOG);
        site.run(ofMinutes(10));
    }

    /** Returns when the first message has arrived. */
    private void reconnect() {
        site.run(ofSeconds(1));
        site.uplink.setState(Link.State.UP);
        site.runUntil(() -> site.bridge("up").counts().publish() > 0);
    }

    private void publishAlarmsFor(int seconds) {
        for (int second = 0; second < seconds; second++) {
            publish(ALARM);
            site.run(ofSeconds(1));
        }
    }

    private void publishReadings(int count) {
        IntStream.range(0, count).forEach(index -> publish("a/" + index % SENSORS));
    }

    private void publish(String topic) {
        site.local.publish(topic, published++ + padding);
    }

    private List<Integer> numbers(String filter) {
        return site.cloud.values(filter).stream()
                .map(String::strip)
                .map(Integer::valueOf)
                .toList();
    }

    private void assertThatAllArriveOnceAndInOrder() {
        site.run(ofMinutes(5));
        assertThat(numbers("a/#")).doesNotHaveDuplicates().hasSize(published);
        IntStream.range(0, SENSORS)
                .forEach(sensor -> assertThat(numbers("a/" + sensor)).isSorted());
    }
}
