package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.TwinScenario.outage;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.TwinScenario.Topics;
import dev.mqttdq.simulation.TwinScenario.Trait;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares a bridge that has the default pace and subscriber wait with its <em>twin</em>, which has neither. The
 * defaults may deliver later, but are otherwise never worse.
 */
@Tag("slow")
@Tag("ci")
class TwinComparisonTest {

    /** One window of each connection, and its probes. */
    private static final int MAX_RULE_REPEATS = 300;

    @TempDir
    private Path directory;

    static LongStream seeds() {
        long first = Long.getLong("twin.first", 0);
        return LongStream.range(first, first + Long.getLong("twin.seeds", 12));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theDefaultsAreNeverWorse(long seed) {
        compare(TwinScenario.random(seed));
    }

    @Test
    void anOfflineSessionKeepsItsRecordsBesideQos0Readings() {
        compare(outage(30, 50).having(Trait.MOSTLY_QOS_0, Trait.OFFLINE_SESSION));
    }

    @Test
    void aRuleRunsHardlyMoreOftenOnAFlappingLink() {
        compare(outage(1, 0).burst(200).seldomUp(10, 10, 20).having(Trait.RULE));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void aLargeMessageKeepsItsPlaceAmongSmallOnes(int partitions) {
        assertThatAllArrive(outage(20, 50).partitions(partitions).late(20).having(Trait.LARGE_MESSAGE));
    }

    @Test
    void expiringMessagesCostASlowSubscriberNoDurableOne() {
        TwinScenario scenario =
                outage(0, 50).burst(5_000).lifetime(55, false).slow(250).having(Trait.FEW_EXPIRE);

        TwinRun run = compare(scenario);

        assertThat(IntStream.range(0, run.published).filter(number -> !scenario.expires(number)))
                .allMatch(run.received::contains);
    }

    @Test
    void thePaceLetsNoMessageExpire() {
        assertThatAllArrive(outage(0, 48).burst(6_000).lifetime(60, false));
    }

    @Test
    void thePaceLetsNoMessageExceedItsMaxAge() {
        assertThatAllArrive(outage(0, 25).burst(10_000).lifetime(40, true));
    }

    @ParameterizedTest
    @CsvSource({"SPARKPLUG, 4", "FIXED, 1", "FIXED, 4", "WITH_IDS, 4", "WITH_IDS, 1"})
    void aLateSubscriberGetsEverythingInOrder(Topics topics, int partitions) {
        assertThatAllArrive(outage(20, 50).topics(topics).partitions(partitions).late(20));
    }

    @Test
    void aSlowSubscriberGetsTheBacklogOfTheSourceBroker() {
        assertThatAllArrive(outage(50, 120).slow(400).atSource());
    }

    @Test
    void aSlowSubscriberGetsEverythingAfterTheLinkFlaps() {
        assertThatAllArrive(outage(20, 0).burst(100).seldomUp(3, 3, 40).slow(250));
    }

    private void assertThatAllArrive(TwinScenario scenario) {
        TwinRun run = compare(scenario);

        assertThat(run.received.size()).isEqualTo(run.published);
    }

    /** Returns the run with the defaults. */
    private TwinRun compare(TwinScenario scenario) {
        TwinRun defaults = TwinRun.of(scenario, false, directory.resolve("defaults"));
        TwinRun twin = TwinRun.of(scenario, true, directory.resolve("twin"));
        assertThat(twin.received.size())
                .as("%s: the twin delivers", scenario)
                .isGreaterThan(twin.publishedInWarmUp - 1);

        assertThat(defaults.qos.size() + defaults.expired)
                .as("%s: sent, or counted as expired", scenario)
                .isEqualTo(defaults.published);
        assertThat(defaults.qos)
                .as("%s: QoS", scenario)
                .allSatisfy((number, qos) -> assertThat(qos).isEqualTo(scenario.qosOf(number)));
        if (scenario.has(Trait.OFFLINE_SESSION)) {
            assertThatAnOfflineSessionGetsAllRecords(scenario, defaults);
        }
        if (scenario.has(Trait.RULE)) {
            assertThat(defaults.packets - twin.packets)
                    .as("%s: further runs of the rule", scenario)
                    .isLessThan(MAX_RULE_REPEATS);
        }
        if (scenario.subscriberRate() > 0) {
            // A full subscriber queue drops other messages in each run.
            long excused = scenario.has(Trait.FEW_EXPIRE) ? defaults.expired : 0;
            assertThat(defaults.received.size() + excused)
                    .as("%s: received", scenario)
                    .isGreaterThanOrEqualTo(twin.received.size());
        } else {
            List<Integer> missing = twin.received.stream()
                    .filter(number -> !defaults.received.contains(number) && !twin.borderline.contains(number))
                    .filter(number -> !mayExpireBehindOthers(scenario, number))
                    .toList();
            assertThat(missing.size())
                    .as(
                            "%s: only the twin delivers %s",
                            scenario, missing.stream().limit(10).toList())
                    .isZero();
        }
        if (scenario.passes() > 1) {
            assertThatTheBacklogIsBounded(scenario, defaults, twin);
        }
        assertThatTheOrderHolds(scenario, defaults);
        assertThat(defaults.retained).as("%s: retained", scenario).isEqualTo(twin.retained);
        return defaults;
    }

    /** The pace does not hurry durable messages for the sake of an expiring one behind them. The bridge counts it. */
    private static boolean mayExpireBehindOthers(TwinScenario scenario, int number) {
        return scenario.has(Trait.FEW_EXPIRE) && scenario.expires(number);
    }

    private static void assertThatAnOfflineSessionGetsAllRecords(TwinScenario scenario, TwinRun run) {
        List<Integer> records = IntStream.range(0, run.published)
                .filter(number -> scenario.qosOf(number) > 0)
                .boxed()
                .toList();
        assertThat(run.offlineSession.stream().limit(records.size()).sorted().toList())
                .as("%s: the offline session", scenario)
                .isEqualTo(records);
    }

    private static void assertThatTheBacklogIsBounded(TwinScenario scenario, TwinRun defaults, TwinRun twin) {
        int last = scenario.passes() - 1;
        long inputOfOnePass = (long) scenario.perSecond() * (scenario.downSeconds() + scenario.upSeconds());
        assertThat(defaults.backlogAfterPass.get(last))
                .as("%s: backlogs %s", scenario, defaults.backlogAfterPass)
                .isLessThanOrEqualTo(twin.backlogAfterPass.get(last) + inputOfOnePass / 2);
    }

    private static void assertThatTheOrderHolds(TwinScenario scenario, TwinRun run) {
        Map<String, Integer> newest = new HashMap<>();
        long overtaken = run.received.stream()
                .filter(number -> newest.merge(scenario.orderKey(number), number, Math::max) > number)
                .count();
        assertThat(overtaken).as("%s: messages out of order", scenario).isZero();
    }
}
