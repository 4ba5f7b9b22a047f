package dev.mqttdq.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryTest {

    private static final Instant NOON = Instant.parse("2026-01-15T12:00:00Z");

    @TempDir
    Path directory;

    private Instant now = NOON;
    private String name = "a";
    private long messages;

    @SuppressWarnings("NullAway.Init") // Each test begins one.
    private History history;

    @Test
    void keepsOnePointPerMinuteAcrossRestarts() {
        begin();
        minutes(3);
        now = now.plus(Duration.ofMinutes(5));
        begin();
        minutes(1);

        History.Day day = history.of("a");

        assertThat(day.from()).isEqualTo(NOON.plusSeconds(60));
        assertThat(day.in()).containsExactly(10, 10, 10, null, null, null, null, null, 10);
        assertThat(day.status()).startsWith("ok").containsNull();
        assertThat(history.of("nobody").in()).isEmpty();
    }

    @Test
    void dropsPointsOlderThanADay() throws Exception {
        begin();
        minutes(3 * 24 * 60);

        assertThat(history.of("a").in()).hasSize(24 * 60).doesNotContainNull();
        try (var files = Files.list(directory)) {
            assertThat(files).hasSize(2);
        }
    }

    /** Queues are named by their filter where subscriptions made them. */
    @Test
    void keepsAnyName() {
        name = "/t,\n/#";
        begin();
        minutes(1);
        begin();

        assertThat(history.of(name).in()).containsExactly(10);
    }

    /** What a crash has cut off, or somebody has written there. */
    @Test
    void readsTheIntactPartsOfADamagedFile() throws Exception {
        long minute = NOON.getEpochSecond() / 60;
        Files.write(
                directory.resolve("2026-01-15.csv"),
                List.of(minute + ",a,1,2,3,4,ok", "x", minute + ",a,1,x,3,4,ok", minute + ",a,1"));

        begin();

        assertThat(history.of("a").out()).containsExactly(2);
    }

    @Test
    void writesIdleMinutesOnlyOnceAnHourAndWhenItCloses() {
        begin();
        minutes(1);
        Path file = directory.resolve("2026-01-15.csv");
        idleMinutes(59);
        assertThat(file).content().hasLineCount(2);

        idleMinutes(2);
        assertThat(file).content().hasLineCount(62);

        history.close();
        assertThat(file).content().hasLineCount(63);
    }

    @Test
    void keepsThePointsOfAFailedWriteAndWritesThemLater() throws Exception {
        Path obstacle = Files.createDirectory(directory.resolve("2026-01-15.csv"));
        begin();
        minutes(2);
        assertThat(history.of("a").in()).containsExactly(10, 10);

        Files.delete(obstacle);
        history.close();
        begin();

        assertThat(history.of("a").in()).containsExactly(10, 10);
    }

    private void idleMinutes(int count) {
        for (int i = 0; i < count; i++) {
            now = now.plusSeconds(60);
            history.note();
        }
    }

    private void begin() {
        history = new History(
                () -> List.of(new History.Sample(name, messages, messages, 0, 0, "ok")),
                new DiskCatalog(directory),
                ".",
                () -> now);
    }

    private void minutes(int count) {
        history.note();
        for (int i = 0; i < count; i++) {
            now = now.plusSeconds(60);
            messages += 10;
            history.note();
        }
    }
}
