package dev.mqttdq.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MonthlyTrafficTest {

    @TempDir(factory = InMemory.class)
    Path directory;

    private LinkMeters meters;
    private Instant now = Instant.parse("2027-01-30T12:00:00Z");
    private long nanos;
    private Map<String, String> servers = Map.of("cloud", "a:1883");

    private MonthlyTraffic start() {
        meters = new LinkMeters();
        return new MonthlyTraffic(
                meters, () -> servers, new DiskCatalog(directory), () -> now, () -> nanos, Waiter.BLOCKING);
    }

    private void carry(MonthlyTraffic traffic, long bytes, Duration time) {
        meters.of("cloud").add(bytes);
        traffic.update();
        now = now.plus(time);
        nanos += time.toNanos();
    }

    @Test
    void theCountOutlastsARestart() {
        try (MonthlyTraffic traffic = start()) {
            meters.of("cloud").add(500);
            assertThat(traffic.thisMonth()).isEqualTo(Map.of("cloud", 500L));
        }
        MonthlyTraffic traffic = start();
        meters.of("cloud").add(7);

        assertThat(traffic.thisMonth()).isEqualTo(Map.of("cloud", 507L));
    }

    @Test
    void aRenamedRemoteKeepsItsBytes() {
        try (MonthlyTraffic traffic = start()) {
            meters.of("cloud").add(500);
            servers = Map.of("hq", "a:1883", "other", "b:1883");
            meters.of("hq").add(7);
            assertThat(traffic.thisMonth()).isEqualTo(Map.of("hq", 507L));
        }
        servers = Map.of("center", "a:1883");

        assertThat(start().thisMonth()).isEqualTo(Map.of("center", 507L));
    }

    @Test
    void aRemoteWithAnotherServerTakesNoBytesOver() {
        MonthlyTraffic traffic = start();
        meters.of("cloud").add(500);

        servers = Map.of("other", "b:1883");

        assertThat(traffic.thisMonth()).isEqualTo(Map.of("cloud", 500L));
    }

    @Test
    void aNewMonthStartsAtZero() {
        MonthlyTraffic traffic = start();
        carry(traffic, 500, Duration.ofDays(3));
        carry(traffic, 7, Duration.ZERO);

        assertThat(traffic.thisMonth()).isEqualTo(Map.of("cloud", 7L));
        assertThat(traffic.lastMonth()).isEqualTo(Map.of("cloud", 500L));
    }

    @Test
    void aWrongClockErasesNothing() {
        Instant right = now;
        try (MonthlyTraffic traffic = start()) {
            carry(traffic, 500, Duration.ZERO);
            now = Instant.EPOCH;
            carry(traffic, 1, Duration.ZERO);
            now = right.plus(Duration.ofDays(4_000));
            carry(traffic, 1, Duration.ZERO);
        }
        now = right;

        assertThat(start().thisMonth()).isEqualTo(Map.of("cloud", 500L));
    }

    @Test
    void aSlowSourceCostsFewWritesAndACrashLittleOfTheCount() throws IOException {
        MonthlyTraffic traffic = start();
        Path file = directory.resolve("link-bytes.properties");
        Set<String> versions = new HashSet<>();
        for (int step = 0; step < 8_640; step++) {
            carry(traffic, 3_000, Duration.ofSeconds(10));
            if (step % 6 == 0 && Files.exists(file)) {
                versions.add(Files.readString(file));
            }
        }

        assertThat(versions)
                .as("writes beside a day of three messages a second")
                .hasSizeLessThan(110);
        assertThat(start().thisMonth().get("cloud")).isGreaterThan(8_640L * 3_000 * 98 / 100);
    }

    @Test
    void readsFormatTwo() throws IOException {
        Files.writeString(
                directory.resolve("link-bytes.properties"), "#version=2\n2027-01/old=1234\nserver.old=737d2366\n");

        assertThat(start().thisMonth()).isEqualTo(Map.of("cloud", 1234L));
    }

    @Test
    void readsFormatOne() throws IOException {
        Files.writeString(
                directory.resolve("link-bytes.properties"), "#version=1\n2026-12/cloud=9\n2027-01/cloud=1234\n");

        assertThat(start())
                .returns(Map.of("cloud", 1234L), MonthlyTraffic::thisMonth)
                .returns(Map.of("cloud", 9L), MonthlyTraffic::lastMonth);
    }
}
