package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.message.OrderKey;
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
import org.junit.jupiter.params.provider.ValueSource;

/** What overtakes a backlog: by default nothing. Each payload starts with the number of its message. */
@Tag("slow")
@Tag("ci")
class CurrentFirstScenariosTest {

    private static final String PLAIN = """
            remotes.cloud.max_reconnect_delay_s = 1
            bridges.up { remote = cloud, filter_topic = "a/#" }
            """;
    private static final String LIVE_FIRST = PLAIN + "bridges.up.live_first = true\n";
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
    @ValueSource(strings = {"", "bridges.up.max_publish_rate = 50", "bridges.up.buffer_pool_size = 1"})
    void theEndOfAJobFollowsItsReadings(String more) {
        String end = IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> "a/end" + number)
                .filter(topic -> OrderKey.partition(topic, 4) == OrderKey.partition("a/reading", 4))
                .findFirst()
                .orElseThrow();
        site.start(PLAIN + more);
        site.uplink.setState(Link.State.REFUSING);
        IntStream.range(0, BACKLOG).forEach(index -> publish("a/reading"));
        publish(end);
        site.run(ofMinutes(10));

        reconnect();
        site.run();

        assertThat(numbers("a/#")).isSorted().hasSize(published);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "bridges.up.max_publish_rate = 0", "remotes.cloud.connections = 1"})
    void anAlarmOnABridgeWithPriorityArrivesWithinASecond(String more) {
        useSlowLink();
        collectBacklog(PLAIN + "bridges.alarms { remote = cloud, filter_topic = alarm, priority = 9 }\n" + more);
        publishReadings(10_000 - BACKLOG);
        reconnect();

        for (int alarms = 1; alarms <= 10; alarms++) {
            site.run(ofSeconds(2));
            publish("alarm");
            site.run(ofSeconds(1));
            assertThat(numbers("alarm")).hasSize(alarms);
        }
        assertThat(numbers("a/#")).hasSizeLessThan(10_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "bridges.up.max_publish_rate = 0", "bridges.up.buffer_pool_size = 1"})
    void withLiveFirstAReadingDoesNotWaitForABurstFromJustBeforeTheReconnect(String more) {
        useSlowLink();
        collectBacklog(LIVE_FIRST + more);
        publishReadings(2_000);
        reconnect();
        site.run(ofSeconds(1));

        publish("a/1");
        site.run(ofSeconds(2));

        assertThat(numbers("a/1")).contains(published - 1);
    }

    @Test
    void withLiveFirstAShortBacklogAtALowRateIsOvertakenToo() {
        site.start(LIVE_FIRST + "bridges.up { max_publish_rate = 1, buffer_pool_size = 1 }");
        publishReadings(30);
        site.run(ofSeconds(12));

        publish("a/1");
        site.run(ofSeconds(3));

        assertThat(numbers("a/1")).contains(published - 1);
    }

    @Test
    void withLiveFirstABurstAfterTheDrainKeepsItsOrder() {
        collectBacklog(LIVE_FIRST);
        reconnect();
        site.run();

        IntStream.range(0, 100).forEach(index -> publish("a/burst"));
        site.run(ofSeconds(5));

        assertThat(numbers("a/burst")).isSorted().hasSize(100);
    }

    @Test
    void theStatusCountsWhatWentFirstInThisDrain() {
        site.start(LIVE_FIRST);
        for (int drain = 1; drain <= 2; drain++) {
            site.uplink.setState(Link.State.REFUSING);
            assertThat(site.bridge("up").counts().sentFirstInDrain()).isZero();
            publishReadings(BACKLOG);
            site.run(ofMinutes(10));
            site.uplink.setState(Link.State.UP);
            site.run(ofSeconds(3));

            publishReadings(2);
            site.run(ofSeconds(1));

            BridgeSnapshot bridge = site.bridge("up");
            assertThat(bridge.counts().sentFirstInDrain()).isEqualTo(2);
            assertThat(bridge.counts().sentFirst()).isEqualTo(2L * drain);
            assertThat(Duration.ofMillis(bridge.oldestAgeMs())).isGreaterThan(ofMinutes(10));
            site.run();
        }
    }

    @Test
    void theStatusSaysThatRetainedMessagesDoNotGoFirst() {
        collectBacklog(LIVE_FIRST);
        reconnect();
        publish("a/1");
        site.run(ofSeconds(2));
        assertThat(warnings()).doesNotContain("live_first_limited");

        site.local.retain(1, "a/state", "-1");
        site.run(ofSeconds(2));

        assertThat(warnings()).contains("live_first_limited");
        site.run();
        assertThat(warnings()).doesNotContain("live_first_limited");
    }

    @Test
    void theLogSaysSoAlthoughNobodyRequestsTheStatus() {
        collectBacklog(LIVE_FIRST);
        site.uplink.setState(Link.State.UP);
        site.run(ofSeconds(5));

        site.local.retain(1, "a/state", "-1");
        site.run(ofSeconds(2));

        assertThat(site.trace.toString()).contains("live_first does not apply to retained");
    }

    private List<String> warnings() {
        return site.bridge("up").sourceReport().warnings().stream()
                .map(Warning::kind)
                .toList();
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

    @Test
    void aStreamOfNewPoisonMessagesDoesNotStopTheHistory() {
        useSlowLink();
        hangUpOn("a/poison");
        collectBacklog(LIVE_FIRST + "bridges.up.pool_size = 1");
        reconnect();

        for (int tenth = 0; tenth < 3_000; tenth++) {
            site.local.publish("a/poison", "-1");
            site.run(ofMillis(100));
        }

        assertThat(numbers("a/#").stream().distinct()).hasSize(published);
    }

    /** While a partition has suspects, all messages of its connection are sent one at a time. */
    @Test
    void suspectsOfTheHistoryDoNotWaitForAStreamOfNewTopics() {
        useSlowLink();
        hangUpOn("a/poison");
        collectBacklog(LIVE_FIRST + "bridges.up.pool_size = 1");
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
}
