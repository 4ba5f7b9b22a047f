package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static dev.mqttdq.store.QueueFixture.message;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Counts the writes and fsyncs on which the wear of a card depends. */
class JournalWritesTest {

    private static final PartitionSettings SETTINGS = new PartitionSettings(100 * MEGABYTE, Long.MAX_VALUE, true);

    @TempDir
    Path directory;

    private final FaultyDisk disk = new FaultyDisk();
    private final AtomicInteger fsyncs = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong millis = new AtomicLong(1_000_000);
    private final LogStore logs =
            new DiskLogStore(() -> Instant.ofEpochMilli(millis.get()), disk, Duration.ofMinutes(1));

    private PartitionLog open(int index, PartitionSettings settings) {
        return logs.open(DiskLogStore.id(directory.resolve(Integer.toString(index))), settings, Runnable::run);
    }

    /** The first partition as a kill would leave it now. */
    private PartitionLog openCopy(Path copy) throws IOException {
        FileSystemUtils.copyRecursively(directory, copy);
        return logs.open(DiskLogStore.id(copy.resolve("0")), SETTINGS, Runnable::run);
    }

    private void startCounting() {
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path file, long position, ByteBuffer written) {
                bytes.addAndGet(written.remaining());
            }

            @Override
            public void beforeForce(Path file) {
                fsyncs.incrementAndGet();
            }
        });
    }

    private static int append(PartitionLog log, int count) {
        Append append = new Append(message(new byte[200]), null, AppendListener.of(new CompletableFuture<>()));
        return log.append(Collections.nCopies(count, append)).join()[0];
    }

    @Test
    void oneSettlementWaitsForTheNextFsyncButTwoDoNot() {
        PartitionLog log = open(0, SETTINGS);
        int size = append(log, 4);
        startCounting();

        log.settle(0, size);
        log.checkpoint().join();
        append(log, 1);
        assertThat(fsyncs).hasValue(1);

        log.settle(1, size);
        log.settle(2, size);
        log.checkpoint().join();
        assertThat(fsyncs).hasValue(2);

        log.settle(3, size);
        log.checkpoint().join();
        assertThat(log.hasGrown()).isTrue();
        log.checkpoint().join();
        assertThat(fsyncs).hasValue(3);
        assertThat(log.hasGrown()).isFalse();
        log.close();
    }

    @Test
    void withAnIntervalSettlementsAreFsyncedAfterTwoIntervalsOrWhenTheyAreMany() {
        PartitionLog log = open(0, SETTINGS.committingEvery(Duration.ofSeconds(1)));
        int size = append(log, 2_000);
        append(log, 1);
        startCounting();

        log.settle(0, size);
        log.settle(1, size);
        log.checkpoint().join();
        assertThat(fsyncs).hasValue(0);

        millis.addAndGet(2_000);
        assertThat(log.hasGrown()).isTrue();
        log.checkpoint().join();
        assertThat(fsyncs).hasValue(1);

        IntStream.range(2, 1_003).forEach(offset -> log.settle(offset, size));
        log.checkpoint().join();
        assertThat(fsyncs).hasValue(2);
        log.close();
    }

    @Test
    void settlementsSurviveACrashAfterTheRingHasOverwrittenTheirCheckpoints(@TempDir Path copy) throws IOException {
        // The ring has 16 pages, and each checkpoint takes one.
        PartitionLog log = open(0, new PartitionSettings(128 * 1024, Long.MAX_VALUE, true));
        int size = append(log, 400);
        for (int offset = 1; offset < 400; offset += 4) {
            log.settle(offset, size);
            log.settle(offset + 1, size);
            log.checkpoint().join();
            log.reclaim((from, to, reader) -> {});
        }
        PartitionLog crashed = openCopy(copy);
        log.close();

        assertThat(crashed.totals().messages()).isEqualTo(200);
        crashed.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 5, 20})
    void onlyUnsettledMessagesMoveFromTheJournalToASegment(int unsettled, @TempDir Path copies) throws IOException {
        PartitionLog log = open(0, new PartitionSettings(128 * 1024, Long.MAX_VALUE, true));
        for (int offset = 0; offset < 40; offset++) {
            int size = append(log, 1);
            log.reclaim((from, to, reader) -> {});

            PartitionLog crashed = openCopy(copies.resolve("at-" + offset));
            assertThat(crashed.totals().messages()).isEqualTo(unsettled >= 0 && offset > unsettled ? 2 : 1);
            assertThat(crashed.read(offset)).isInstanceOf(PartitionLog.Intact.class);
            assertThat(crashed.problem()).isNull();
            crashed.close();
            if (offset != unsettled) {
                log.settle(offset, size);
                log.checkpoint().join();
            }
        }

        assertThat(directory.resolve("0").toFile().list((parent, name) -> name.endsWith(".seg")))
                .hasSize(unsettled < 0 ? 0 : 1);
        log.close();
    }

    @Test
    void scatteredSettlementsAreRecordedIncrementally() {
        PartitionLog log = open(0, SETTINGS);
        int size = append(log, 20_000);
        for (int offset = 1; offset < 20_000; offset += 2) {
            log.settle(offset, size);
        }
        log.checkpoint().join();
        startCounting();

        for (int offset = 2; offset <= 2_000; offset += 2) {
            log.settle(offset * 7L, size);
            log.checkpoint().join();
        }

        assertThat(bytes.get() / 1_000)
                .as("bytes per checkpoint; all ranges take 160,000")
                .isLessThan(6_000);
        log.close();
        PartitionLog reopened = open(0, SETTINGS);
        assertThat(reopened.totals().messages()).isEqualTo(9_000);
        reopened.close();
    }

    @Test
    void thePartitionsOfABridgeShareOneFsyncPerCommit() {
        PartitionSettings settings = SETTINGS.committingEvery(Duration.ofSeconds(1));
        List<PartitionLog> all =
                IntStream.range(0, 4).mapToObj(index -> open(index, settings)).toList();
        for (PartitionLog log : all) {
            // Joins the journal without an fsync of it.
            append(log, 2_000);
            log.checkpoint().join();
        }
        startCounting();

        all.stream()
                .map(log -> CompletableFuture.runAsync(() -> append(log, 2), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(fsyncs).hasValue(1);
        all.forEach(PartitionLog::close);
        assertThat(directory.resolve(SharedJournals.FILE)).doesNotExist();
    }
}
