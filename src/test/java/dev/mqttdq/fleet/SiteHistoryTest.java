package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.FleetDayResponse.SiteDay;
import dev.mqttdq.response.FleetDayResponse.Verdict;
import dev.mqttdq.status.Completeness;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A truthful site has 45 random days. Its reports are lost, repeated and reordered on their way. */
class SiteHistoryTest {

    private static final long DAY = 86_400;
    private static final long START = LocalDate.of(2027, 1, 1).toEpochDay() * DAY;
    private static final long END = START + 45 * DAY;

    private final List<Report> sent = new ArrayList<>();
    private final Map<Doubt, Long> doubts = new EnumMap<>(Doubt.class);
    private final Set<Long> daysWithLoss = new HashSet<>();
    private final Set<Long> daysWithDoubt = new HashSet<>();
    private SiteHistory history = SiteHistory.EMPTY;
    private long from = START;
    private long until = START;
    private Reason reason = Reason.NEW;

    static IntStream seeds() {
        return IntStream.range(0, 25);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noDayHidesALossOrADoubt(int seed) {
        live(new Random(seed), 2 + 4 * seed);

        assertThat(daysWithLoss).isNotEmpty();
        assertThat(days()).allSatisfy(day -> {
            SiteDay result = check(day);
            if (result.verdict() == Verdict.COMPLETE) {
                assertThat(day).isNotIn(daysWithLoss);
                assertThat(daysWithDoubt.contains(day) && result.doubts().isEmpty())
                        .as("a hidden doubt")
                        .isFalse();
            }
        });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void withoutALossEveryDayIsComplete(int seed) {
        live(new Random(seed), Integer.MAX_VALUE);

        assertThat(days()).allSatisfy(day -> assertThat(check(day).gaps()).isEmpty());
    }

    private void live(Random random, int stepsPerLoss) {
        for (long now = START + 1; now < END; now += random.nextInt(1, 4 * 3_600)) {
            // The event may have happened at any time that no claim has covered yet.
            long event = random.nextLong(Math.min(Math.max(from, until), now - 1), now);
            if (random.nextInt(stepsPerLoss) == 0) {
                daysWithLoss.add(event / DAY);
                from = event + 1;
                reason = random.nextBoolean() ? Reason.DROPPED : Reason.NEW;
            } else if (random.nextInt(8) == 0) {
                daysWithDoubt.add(event / DAY);
                doubts.put(random.nextBoolean() ? Doubt.SESSION_LOST : Doubt.SOURCE_DROPS, now);
            }
            until = random.nextInt(3) == 0 ? until : random.nextLong(until, now + 1);
            sent.add(report(now));
            if (random.nextInt(3) > 0) {
                int age = random.nextInt(4) == 0 ? random.nextInt(Math.min(sent.size(), 30)) : 0;
                history = history.with(sent.get(sent.size() - 1 - age), Instant.ofEpochSecond(now));
            }
        }
        until = END;
        history = history.with(report(END), Instant.ofEpochSecond(END));
    }

    private Report report(long time) {
        Report.Bridge bridge =
                new Report.Bridge("up", "ok", null, 0, 0, 0, 0, 0, 0, new Claim(from, until, reason, doubts), null);
        return new Report(Instant.ofEpochSecond(time), "1", List.of(bridge), Report.Instance.UNKNOWN);
    }

    private static List<Long> days() {
        return LongStream.range(END / DAY - Completeness.MAX_AGE_DAYS, END / DAY)
                .boxed()
                .toList();
    }

    private SiteDay check(long epochDay) {
        Instant end = Instant.ofEpochSecond(END);
        Day day = Day.of(LocalDate.ofEpochDay(epochDay).toString(), "UTC", end);
        return new DayCheck(new Site("a", true, end, report(END), false), Site.Status.OK, history, day, "").run();
    }
}
