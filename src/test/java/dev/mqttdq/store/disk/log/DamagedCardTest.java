package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static dev.mqttdq.store.QueueFixture.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.disk.file.DirectoryMarker;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.JournalPages;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.layout.QueueLayout;
import dev.mqttdq.store.disk.log.SimulatedDisk.Overwrite;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unreadable pages and torn commits on a full disk do not block a partition. */
class DamagedCardTest {

    private static final int BATCHES = 10;
    private static final int BATCH = 100;
    private static final int COUNT = BATCHES * BATCH;
    private static final PartitionSettings SETTINGS = new PartitionSettings(100 * MEGABYTE, Long.MAX_VALUE, true);

    @TempDir
    Path directory;

    private Path partition;
    private SimulatedDisk disk;
    private LogStore logs;
    private int retries;

    @BeforeEach
    void createDisk() throws IOException {
        SimulatedDisk.assumeSupported();
        Path data = Files.createDirectory(directory.resolve("data"));
        partition = data.resolve("0");
        disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), new Random(1));
        logs = disk.logs(InstantSource.system());
    }

    private Path segment() {
        return new PartitionDirectory(partition, disk.disk()).segment(0);
    }

    private PartitionLog open() {
        return retrying(() -> logs.open(DiskLogStore.id(partition), SETTINGS, Runnable::run));
    }

    private <T> T retrying(Supplier<T> action) {
        while (true) {
            try {
                return action.get();
            } catch (StorageException e) {
                if (++retries > 2 * UnreadablePages.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static void append(PartitionLog log, int count) {
        Append append = new Append(message(new byte[1_000]), null, AppendListener.of(new CompletableFuture<>()));
        log.append(Collections.nCopies(count, append)).join();
    }

    private PartitionLog fill() {
        PartitionLog log = open();
        for (int i = 0; i < BATCHES; i++) {
            append(log, BATCH);
        }
        log.checkpoint().join();
        return log;
    }

    /** Settles all messages, and returns how many were intact. */
    private int drain(PartitionLog log) {
        int delivered = 0;
        while (log.settled().low() < log.endOffset()) {
            PartitionLog.Read read = retrying(() -> log.read(log.settled().low()));
            if (read instanceof PartitionLog.Intact intact) {
                log.settle(intact.record().offset(), intact.record().size());
                delivered++;
            } else if (read instanceof PartitionLog.Lost lost && lost.from() < lost.to()) {
                log.lose(lost.from(), lost.to());
            }
        }
        log.checkpoint().join();
        return delivered;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreadablePageOfASegmentIsRetriedThenSkippedCountedAndReported(boolean full) throws IOException {
        fill().close();
        disk.makeUnreadable(segment(), 120);
        disk.setFull(full);

        PartitionLog log = open();
        int delivered = drain(log);

        assertThat(retries).isEqualTo(UnreadablePages.ATTEMPTS - 1);
        assertThat(delivered).as("at most one block is lost").isBetween(COUNT - 48, COUNT - 1);
        assertThat(log.lostRecords()).isEqualTo(COUNT - delivered);
        assertThat(log.problem()).contains("messages are lost", segment().toString());
        log.close();
    }

    @Test
    void aDeviceThatFailsAsAWholeLosesNothing() throws IOException {
        fill().close();
        for (int page = 0; page <= Files.size(segment()) / JournalPages.PAGE_BYTES; page++) {
            disk.makeUnreadable(segment(), page);
        }
        assertThatThrownBy(this::open).hasMessageContaining("Input/output error");

        disk.healReads();
        PartitionLog log = open();
        assertThat(drain(log)).isEqualTo(COUNT);
        assertThat(log.problem()).isNull();
        log.close();
    }

    @Test
    void anUnreadableSettledFileOnlyCausesRedeliveries() throws IOException {
        fill().close();
        disk.makeUnreadable(partition.resolve(PartitionDirectory.SETTLED), 0);

        PartitionLog log = open();
        append(log, 1);

        assertThat(drain(log)).isEqualTo(COUNT + 1);
        assertThat(log.lostRecords()).isZero();
        assertThat(log.problem()).contains("unreadable pages", "redelivered");
        log.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {DirectoryMarker.FILE, "../" + SharedJournals.FILE})
    void anUnreadablePageOfAnotherFileCostsAtMostItsMessage(String file) throws IOException {
        PartitionLog killed = open();
        for (int i = 0; i < 5; i++) {
            append(killed, 1);
        }
        killed.checkpoint().join();
        disk.endProcess();
        killed.close();
        disk.reboot();
        disk.makeUnreadable(partition.resolve(file).normalize(), file.endsWith(SharedJournals.FILE) ? 2 : 0);

        PartitionLog log = open();
        int lost = file.endsWith(SharedJournals.FILE) ? 1 : 0;
        assertThat(drain(log)).isEqualTo(5 - lost);
        assertThat(log.lostRecords()).isEqualTo(lost);
        log.close();
    }

    @Test
    void anUnreadableLayoutFileKeepsAllPartitionsInOrder() throws IOException {
        Path bridge = partition.resolveSibling("bridge");
        QueueLayout layout = new QueueLayout(bridge, disk.disk());
        for (int partitions = 1; partitions <= 3; partitions++) {
            layout.prepare(partitions);
            for (Path present : layout.present(partitions)) {
                Files.createDirectory(present);
            }
        }
        disk.makeUnreadable(bridge.resolve("layout.properties"), 0);
        assertThat(layout.partitions()).isEqualTo(3);

        layout.prepare(3);

        assertThat(layout.surplus()).extracting(List::size).containsExactly(1, 2, 3);
    }

    @Test
    void anUnreadableClockFileDoesNotPreventTheStart() throws IOException {
        DiskCatalog catalog = new DiskCatalog(partition, disk.disk());
        InstantSource wall = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
        new MessageClock(wall, () -> 0, catalog).close();
        disk.makeUnreadable(partition.resolve("clock.properties"), 0);

        try (MessageClock clock = new MessageClock(wall, () -> 0, catalog)) {
            assertThat(clock.millis()).isEqualTo(1_000_000);
        }
        assertThat(catalog.read("clock.properties")).isPresent();
    }

    @Test
    void aPowerFailureInsideACommitIsRecoveredWithoutSpaceOrAnAlarm() {
        disk.setOverwrite(Overwrite.GARBLED);
        for (int cut = 0; cut < 8; cut++) {
            PartitionLog cutOff = fill();
            disk.beforeSync(1, disk::failPower);
            append(cutOff, BATCH);
            cutOff.close();
            disk.reboot();
            disk.setFull(true);
            long before = disk.writtenBytes();

            PartitionLog log = open();
            assertThat(drain(log)).isBetween(COUNT, COUNT + BATCH);
            assertThat(log.problem()).isNull();
            assertThat(disk.writtenBytes() - before).isLessThan(32 * 1024);
            log.close();
            disk.setFull(false);
        }
    }

    @Test
    void aDirectoryWhoseCreationWasInterruptedIsMadeDurableByTheNextAttempt() throws IOException {
        Path nested = partition.resolve("a/b");
        Files.createDirectory(partition);

        disk.disk().createDirectories(nested);
        disk.failPower();
        disk.reboot();

        assertThat(nested).isDirectory();
    }
}
