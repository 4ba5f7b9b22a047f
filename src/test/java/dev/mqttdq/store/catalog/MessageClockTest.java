package dev.mqttdq.store.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MessageClockTest {

    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long BUILD = 1_800_000_000_000L - 100 * DAY;

    @TempDir
    Path directory;

    private final AtomicLong elapsed = new AtomicLong();
    private final AtomicLong error = new AtomicLong();

    private long trueTime() {
        return 1_800_000_000_000L + elapsed.get();
    }

    private MessageClock start() {
        return new MessageClock(
                () -> Instant.ofEpochMilli(trueTime() + error.get()),
                () -> elapsed.get() * 1_000_000,
                new DiskCatalog(directory),
                Instant.ofEpochMilli(BUILD),
                limit -> 0);
    }

    @Test
    void ageIsElapsedTimeThroughAnyObservedStepsAndCrashes() {
        Random random = new Random(9);
        MessageClock clock = start();
        long arrival = clock.millis();
        for (int round = 0; round < 100; round++) {
            elapsed.addAndGet(random.nextLong(DAY));
            if (random.nextBoolean()) {
                error.set(random.nextLong(-30, 31) * DAY);
            } else {
                clock = start();
            }
            assertThat(clock.millis() - arrival).isEqualTo(elapsed.get());
        }
    }

    @Test
    void aGatewayThatAlwaysBootsInThePastKeepsAgesAndShowsTrueTimes() {
        long previous = 0;
        for (int boot = 0; boot < 3; boot++) {
            error.set(-30 * DAY);
            try (MessageClock clock = start()) {
                long arrival = clock.millis();
                assertThat(arrival).isGreaterThanOrEqualTo(previous);
                error.set(0);
                elapsed.addAndGet(5_000);

                previous = clock.millis();
                assertThat(previous - arrival).isEqualTo(5_000);
                assertThat(clock.toWallTime(arrival).toEpochMilli()).isEqualTo(trueTime() - 5_000);
            }
        }
    }

    /**
     * The clock is right, restarts at its last time, is before the build, or is a year ahead. Only a jump between two
     * runs that looks like downtime may add to an age.
     */
    @Test
    void noSequenceOfBootsRestartsAndStepsMakesAMessageOlderThanItIs() throws IOException {
        for (int seed = 0; seed < Integer.getInteger("clock.seeds", 30); seed++) {
            Files.deleteIfExists(directory.resolve("clock.properties"));
            error.set(0);
            checkRandomSequence(seed);
        }
    }

    private void checkRandomSequence(int seed) {
        Random random = new Random(seed);
        Map<Long, Long> earliestTimes = new HashMap<>();
        Map<Long, Long> lastPlausibleErrors = new HashMap<>();
        MessageClock clock = start();
        for (int event = 0; event < 12; event++) {
            int kind = random.nextInt(3);
            long downtime = kind == 0 ? random.nextLong(10_000, 20 * DAY) : 10_000;
            long next = List.of(0L, 0L, error.get() - downtime, -trueTime(), 365 * DAY)
                    .get(random.nextInt(5));
            if (kind == 2) {
                error.set(next);
            } else {
                clock.close();
                elapsed.addAndGet(downtime);
                error.set(kind == 0 ? next : error.get());
                lastPlausibleErrors.forEach(
                        (stamp, last) -> earliestTimes.merge(stamp, -Math.max(0, error.get() - last), Long::sum));
                clock = start();
            }
            clock.poll();
            elapsed.addAndGet(5_000);
            earliestTimes.put(clock.millis(), trueTime());
            elapsed.addAndGet(5_000);
            for (Map.Entry<Long, Long> message : earliestTimes.entrySet()) {
                assertThat(clock.millis() - clock.corrected(message.getKey()))
                        .as("seed %d, event %d", seed, event)
                        .isBetween(0L, trueTime() - message.getValue());
                if (trueTime() + error.get() >= BUILD) {
                    lastPlausibleErrors.put(message.getKey(), error.get());
                }
            }
        }
    }

    @Test
    void downtimeCountsAgainAfterARunAYearAhead() {
        error.set(365 * DAY);
        start().close();
        error.set(0);
        long stamp = stampOfOneRun();
        elapsed.addAndGet(10 * DAY);
        assertThat(ageAtNextStart(stamp)).isEqualTo(10 * DAY);

        error.set(-30 * DAY);
        long behind = stampOfOneRun();
        start().close();
        error.set(0);
        assertThat(ageAtNextStart(behind)).isZero();
    }

    private long stampOfOneRun() {
        try (MessageClock clock = start()) {
            return clock.millis();
        }
    }

    private long ageAtNextStart(long stamp) {
        try (MessageClock clock = start()) {
            return clock.millis() - clock.corrected(stamp);
        }
    }

    @Test
    void readsVersion4() throws IOException {
        Files.copy(Path.of("src/test/upgrade/clock-4.properties"), directory.resolve("clock.properties"));

        MessageClock clock = start();

        // Both were made at the same wall time: the first under a right clock, and the second under one that was
        // stepped forward by two hours afterwards.
        assertThat(clock.originalTime(1_799_980_600_000L)).isEqualTo(1_799_980_600_000L);
        assertThat(clock.originalTime(1_799_982_460_000L)).isEqualTo(1_799_987_800_000L);
    }

    @Test
    void readsVersion3() throws IOException {
        Files.copy(Path.of("src/test/upgrade/clock-3.properties"), directory.resolve("clock.properties"));

        assertThat(start().toWallTime(1_799_970_000_000L).toEpochMilli()).isEqualTo(1_799_970_000_000L);
        assertThat(ageAtNextStart(1_799_970_000_000L)).isEqualTo(30_000_000 - 60_000);
        assertThat(ageAtNextStart(1_799_990_000_000L)).isEqualTo(1_000);
    }

    /** Each boot has the right time, the last known time and then a step, or a time before the build. */
    @Test
    void showsTheTrueTimesOfRunsThatEndedWithTheRightClock() {
        Random random = new Random(3);
        Map<Long, Long> trueTimes = new HashMap<>();
        List<Long> exact = new ArrayList<>();
        for (int boot = 0; boot < 100; boot++) {
            long downtime = random.nextLong(10_000, 20 * DAY);
            elapsed.addAndGet(downtime);
            int kind = random.nextInt(3);
            error.set(List.of(0L, error.get() - downtime, -trueTime()).get(kind));
            boolean corrected = kind == 1 || random.nextBoolean();
            try (MessageClock clock = start()) {
                elapsed.addAndGet(5_000);
                long stamp = clock.millis();
                trueTimes.put(stamp, trueTime());
                elapsed.addAndGet(5_000);
                if (corrected) {
                    error.set(0);
                }
                long now = clock.millis();
                trueTimes.forEach(
                        (each, time) -> assertThat(now - clock.corrected(each)).isBetween(0L, trueTime() - time));
                if (error.get() == 0) {
                    exact.add(stamp);
                    for (long each : exact) {
                        Instant time = Instant.ofEpochMilli(trueTimes.get(each));
                        assertThat(clock.toWallTime(each)).isEqualTo(time);
                        assertThat(clock.toStamp(time)).isEqualTo(each);
                    }
                }
            }
        }
    }

    @Test
    void readsTheFileOfAnEarlierReleaseThatRanWithAWrongClock() throws IOException {
        long stamp = trueTime() - 400 * DAY;
        Files.writeString(directory.resolve("clock.properties"), "#version=1\noffset=0\nreached=" + (stamp + 7));

        assertThat(start().toWallTime(stamp).toEpochMilli()).isEqualTo(trueTime() - 7);
    }

    @Test
    void readsVersion2() throws IOException {
        Files.copy(Path.of("src/test/upgrade/clock-2.properties"), directory.resolve("clock.properties"));

        MessageClock clock = start();

        assertThat(clock.toWallTime(1_799_980_000_000L).toEpochMilli()).isEqualTo(1_799_980_000_000L);
        assertThat(clock.toWallTime(1_799_990_000_000L).toEpochMilli()).isEqualTo(trueTime() - 1_000);
    }

    @Test
    void oneBootInThePastDoesNotAgeMessagesLater() {
        start().close();
        error.set(-30 * DAY);
        start().close();
        error.set(0);

        assertThat(start().millis()).isEqualTo(trueTime());
    }
}
