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
                Instant.ofEpochMilli(1_800_000_000_000L - 100 * DAY));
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

    /** Each boot has the right time, the last known time or one before the build, and may be corrected by a step. */
    @Test
    void noSequenceOfBootsMakesAMessageOlderThanItIs() {
        Random random = new Random(3);
        Map<Long, Long> trueTimes = new HashMap<>();
        List<Long> exact = new ArrayList<>();
        for (int boot = 0; boot < 100; boot++) {
            long downtime = random.nextLong(10_000, 20 * DAY);
            elapsed.addAndGet(downtime);
            int kind = random.nextInt(3);
            error.set(List.of(0L, error.get() - downtime, -trueTime()).get(kind));
            // Nothing shows that the last known time is wrong, unless a step follows.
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
