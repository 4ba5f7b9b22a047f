package dev.mqttdq.store.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random histories of a gateway without a clock battery: boots, power failures, restarts and clock steps. */
@Tag("slow")
@Tag("ci")
class ClockHistoriesTest {

    private static final int SEEDS = Integer.getInteger("clock.histories", 300);
    private static final long START = 1_800_000_000_000L;
    private static final long MINUTE = Duration.ofMinutes(1).toMillis();
    private static final long DAY = Duration.ofDays(1).toMillis();

    /** A clock that is behind by less than this counts as right. */
    private static final long NOISE = 2_000;

    @Test
    void aTimeFromARightClockNeverChanges() {
        forEachEvent(false, gateway -> {
            for (Reading reading : gateway.readings) {
                if (reading.clockWasRight) {
                    assertThat(gateway.clock.originalTime(reading.stamp))
                            .as(gateway::toString)
                            .isCloseTo(reading.trueTime, within(NOISE));
                }
            }
        });
    }

    @Test
    void aRightClockFindsAStampForEachOfThoseTimes() {
        forEachEvent(false, gateway -> {
            for (Reading reading : gateway.readings) {
                if (reading.clockWasRight && gateway.error == 0) {
                    Instant time = gateway.clock.toWallTime(reading.stamp);
                    assertThat(gateway.clock.toWallTime(gateway.clock.toStamp(time)))
                            .as(gateway::toString)
                            .isEqualTo(time);
                }
            }
        });
    }

    /** The proven age decides on {@code max_age} and retention, and the presumed one on Message Expiry. */
    @Test
    void fileTimesChangeNoAgeEvenIfTheyAreTooLateAndTheClockIsErratic() {
        forEachEvent(true, gateway -> {
            MessageClock clock = gateway.clock;
            MessageClock plain = gateway.withoutFileTimes;
            for (Reading reading : gateway.readings) {
                assertThat(clock.millis() - clock.corrected(reading.stamp))
                        .as(gateway::toString)
                        .isEqualTo(plain.millis() - plain.corrected(reading.plainStamp));
                assertThat(clock.millis() - clock.presumed(reading.stamp))
                        .as(gateway::toString)
                        .isEqualTo(plain.millis() - plain.presumed(reading.plainStamp));
            }
        });
    }

    @Test
    void aCrashUnderARightClockRecordsNoCorrection(@TempDir Path directory) throws IOException {
        Catalog catalog = new DiskCatalog(directory);
        new MessageClock(() -> Instant.ofEpochMilli(START), () -> 0, catalog, Instant.EPOCH, limit -> 0).poll();

        new MessageClock(
                        () -> Instant.ofEpochMilli(START + 11 * MINUTE),
                        () -> 0,
                        catalog,
                        Instant.EPOCH,
                        limit -> START + 10 * MINUTE)
                .close();

        assertThat(Files.readString(directory.resolve("clock.properties")).lines())
                .contains("offset=0", "corrections=", "downtimes=", "overlaps=", "setbacks=");
    }

    private static void forEachEvent(boolean erratic, Consumer<Gateway> check) {
        for (int seed = 0; seed < SEEDS; seed++) {
            Gateway gateway = new Gateway(seed, erratic);
            for (int event = 0; event < 12; event++) {
                gateway.storeReadings();
                gateway.nextEvent();
                check.accept(gateway);
            }
        }
    }

    /** @param plainStamp by the clock that knows no file times */
    private record Reading(long stamp, long plainStamp, long trueTime, boolean clockWasRight) {}

    private static final class Gateway {

        private final Random random;
        /** Whether the clock can also be fast or step to a wrong time, and file times can be too late. */
        private final boolean erratic;

        private final List<String> history = new ArrayList<>();
        private final List<Reading> readings = new ArrayList<>();
        private final List<Long> fileTimes = new ArrayList<>();
        private final Catalog catalog = inMemory();
        private final Catalog plainCatalog = inMemory();
        private long now = START;
        private long error;
        private MessageClock clock;
        private MessageClock withoutFileTimes;

        Gateway(int seed, boolean erratic) {
            random = new Random(seed);
            this.erratic = erratic;
            history.add("seed " + seed);
            start();
        }

        private void start() {
            clock = open(catalog, this::lastWrite);
            withoutFileTimes = open(plainCatalog, limit -> 0);
            pass(1_000);
        }

        private MessageClock open(Catalog from, LongUnaryOperator lastWrite) {
            return new MessageClock(
                    () -> Instant.ofEpochMilli(now + error),
                    () -> (now - START) * 1_000_000,
                    from,
                    Instant.ofEpochMilli(START - 100 * DAY),
                    lastWrite);
        }

        private long lastWrite(long limit) {
            long newest = fileTimes.stream()
                    .filter(time -> time < limit)
                    .max(Long::compare)
                    .orElse(0L);
            return erratic ? Math.max(newest, limit - random.nextLong(1, 70 * MINUTE)) : newest;
        }

        private void pass(long millis) {
            now += millis;
            clock.poll();
            withoutFileTimes.poll();
        }

        void storeReadings() {
            for (int count = random.nextInt(1, 12); count > 0; count--) {
                pass(random.nextLong(1_000, 10 * MINUTE));
                readings.add(new Reading(clock.millis(), withoutFileTimes.millis(), now, error == 0));
                fileTimes.add(now + error);
            }
            now++;
        }

        void nextEvent() {
            switch (random.nextInt(4)) {
                case 0 -> {
                    error = erratic ? random.nextLong(-3 * DAY, 3 * DAY) : 0;
                    history.add("the clock is set, with an error of " + error);
                    pass(1_000);
                }
                case 1 -> restart(random.nextLong(10_000, MINUTE), false);
                default -> restart(random.nextLong(MINUTE, random.nextBoolean() ? 120 * MINUTE : 20 * DAY), true);
            }
        }

        private void restart(long downtime, boolean boots) {
            boolean clean = random.nextInt(3) == 0;
            if (clean) {
                clock.close();
                withoutFileTimes.close();
            }
            now += downtime;
            if (boots) {
                // A network time, the time that was saved up to an hour before the end, or 1970.
                long saved = error - downtime - (clean ? 0 : random.nextLong(60 * MINUTE));
                error = List.of(0L, saved, saved, DAY - now).get(random.nextInt(4));
            }
            history.add("%s for %d, then an error of %d".formatted(clean ? "stopped" : "killed", downtime, error));
            start();
        }

        @Override
        public String toString() {
            return String.join("\n", history);
        }
    }

    /** Holds the one document that a clock has. Thousands of fsyncs would be slow. */
    private static Catalog inMemory() {
        AtomicReference<byte[]> document = new AtomicReference<>();
        return (Catalog) Proxy.newProxyInstance(
                Catalog.class.getClassLoader(),
                new Class<?>[] {Catalog.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "read" -> Optional.ofNullable(document.get());
                    case "write" -> document.getAndSet((byte[]) arguments[1]);
                    case "locate" -> "memory";
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
