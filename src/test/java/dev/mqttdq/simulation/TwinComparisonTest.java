package dev.mqttdq.simulation;

import static dev.mqttdq.simulation.TwinScenario.outage;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.TwinScenario.Topics;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares a bridge that has the default pace and subscriber wait with its <em>twin</em>, which has neither. The
 * defaults may deliver later, but are otherwise never worse.
 */
@Tag("slow")
@Tag("ci")
class TwinComparisonTest {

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

    @ParameterizedTest
    @CsvSource({"50, 72, 6", "20, 392, 8"})
    void theBacklogEndsOnALinkThatIsSeldomUp(int perSecond, int downSeconds, int passes) {
        TwinRun run = compare(outage(perSecond, 0).seldomUp(8, downSeconds, passes));

        assertThat(run.backlogAfterPass).anyMatch(backlog -> backlog <= perSecond);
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
    @CsvSource({"SPARKPLUG, 4, 1", "FIXED, 1, 1", "FIXED, 4, 0", "WITH_IDS, 4, 1", "WITH_IDS, 1, 0"})
    void aLateSubscriberGetsEverythingInOrder(Topics topics, int partitions, int qos) {
        assertThatAllArrive(
                outage(20, 50).topics(topics).partitions(partitions).qos(qos).late(20));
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

        if (scenario.subscriberRate() > 0) {
            // A full subscriber queue drops other messages in each run.
            assertThat(defaults.received.size())
                    .as("%s: received", scenario)
                    .isGreaterThanOrEqualTo(twin.received.size());
        } else {
            List<Integer> missing = twin.received.stream()
                    .filter(number -> !defaults.received.contains(number) && !twin.borderline.contains(number))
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
