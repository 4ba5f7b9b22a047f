package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static dev.mqttdq.store.QueueFixture.message;
import static dev.mqttdq.store.disk.journal.JournalPages.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.journal.SharedJournals;
import dev.mqttdq.store.disk.layout.BridgeDirectories;
import dev.mqttdq.store.disk.layout.QueueLayout;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Recovery of a bridge with a commit interval. A crash is a copy of the open files. */
class SharedJournalRecoveryTest {

    private static final PartitionSettings PLAIN = new PartitionSettings(100 * MEGABYTE, Long.MAX_VALUE, true);
    private static final PartitionSettings INTERVAL = PLAIN.committingEvery(Duration.ofSeconds(1));

    @TempDir(factory = InMemory.class)
    Path base;

    private final FaultyDisk disk = new FaultyDisk();
    private final LogStore logs = new DiskLogStore(InstantSource.system(), disk, Duration.ZERO);
    private final List<PartitionLog> opened = new ArrayList<>();
    private int crashes;

    private Path bridge() {
        return base.resolve(crashes + "/bridge");
    }

    private Path partition(int index) {
        return bridge().resolve(Integer.toString(index));
    }

    private Path sharedJournal() {
        return bridge().resolve(SharedJournals.FILE);
    }

    private PartitionLog open(Path partition, PartitionSettings settings) {
        PartitionLog log = retrying(() -> logs.open(DiskLogStore.id(partition), settings, Runnable::run));
        opened.add(log);
        return log;
    }

    private List<PartitionLog> openAll(int partitions, PartitionSettings settings) {
        return IntStream.range(0, partitions)
                .mapToObj(index -> open(partition(index), settings))
                .toList();
    }

    private static <T> T retrying(Supplier<T> action) {
        for (int attempt = 1; ; attempt++) {
            try {
                return action.get();
            } catch (StorageException e) {
                if (attempt == UnreadablePages.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static void append(PartitionLog log, int count) {
        Append append = new Append(message(new byte[1_000]), null, AppendListener.of(new CompletableFuture<>()));
        log.append(Collections.nCopies(count, append)).join();
    }

    private static void reclaim(PartitionLog log) {
        if (log.isReclaimDue()) {
            log.reclaim((from, to, reader) -> {});
        }
    }

    private void fillAndCrash(int partitions, int batches, int batch, PartitionSettings settings) throws IOException {
        new QueueLayout(bridge(), disk).prepare(partitions);
        for (PartitionLog log : openAll(partitions, settings)) {
            for (int i = 0; i < batches; i++) {
                append(log, batch);
            }
        }
        crash();
    }

    private void crash() throws IOException {
        Path before = bridge();
        crashes++;
        FileSystemUtils.copyRecursively(before, bridge());
        closeAll();
    }

    @AfterEach
    void closeAll() {
        heal();
        opened.forEach(PartitionLog::close);
        opened.clear();
    }

    private void heal() {
        disk.watch(new FaultyDisk.Watcher() {});
        disk.leave(Long.MAX_VALUE);
    }

    private void failWrites(Path under, String reason) {
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path file, long position, ByteBuffer bytes) throws IOException {
                if (file.startsWith(under)) {
                    throw new IOException(reason);
                }
            }
        });
    }

    private void fillDisk() {
        disk.leave(0);
        failWrites(base, "No space left on device");
    }

    private void failReadsFromPage(Path unreadable, int page) {
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeRead(Path file, long position, int length) throws IOException {
                if (file.equals(unreadable) && position + length > (long) page * PAGE_BYTES) {
                    throw new IOException("Input/output error");
                }
            }
        });
    }

    private long bytesOnDisk() throws IOException {
        try (Stream<Path> files = Files.walk(bridge())) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(PartitionDirectory::size)
                    .sum();
        }
    }

    private PartitionLog openAfterResize(int index) {
        QueueLayout layout = new QueueLayout(bridge(), disk);
        retrying(() -> {
            layout.prepare(7);
            return layout;
        });
        return open(layout.surplus().get(0).get(index), INTERVAL);
    }

    @Test
    void anUnwritablePartitionBlocksNoOtherAndRetriesUseNoSpace() throws IOException {
        fillAndCrash(4, 10, 10, INTERVAL);
        failWrites(partition(3), "Input/output error");

        List<PartitionLog> all = openAll(4, INTERVAL);
        assertThat(all).allMatch(log -> log.totals().messages() == 100);
        for (PartitionLog log : all.subList(0, 3)) {
            reclaim(log);
            append(log, 1);
        }
        long bytes = bytesOnDisk();
        for (int retry = 0; retry < 5; retry++) {
            assertThatThrownBy(() -> reclaim(all.get(3))).hasMessageContaining("Input/output error");
        }
        assertThat(bytesOnDisk()).isEqualTo(bytes);

        crash();
        assertThat(openAll(4, INTERVAL))
                .extracting(log -> log.totals().messages())
                .containsExactly(101L, 101L, 101L, 100L);
    }

    @Test
    void aFullDiskCanBeDrainedAndTheJournalIsDeletedOnceThereIsSpace() throws IOException {
        fillAndCrash(4, 10, 10, INTERVAL);
        fillDisk();
        PartitionQueues queues = new PartitionQueues(logs, InstantSource.system(), System::nanoTime);
        List<QueueFixture> all = IntStream.range(0, 4)
                .mapToObj(index -> QueueFixture.open(partition(index), INTERVAL, queues))
                .toList();
        try {
            for (QueueFixture queue : all) {
                assertThat(queue.queue.snapshot().messages()).isEqualTo(100);
                queue.publish(queue.take(100));
            }
            heal();
            Awaitility.await().until(() -> Files.notExists(sharedJournal()));
        } finally {
            all.forEach(QueueFixture::close);
        }
        assertThat(openAll(4, INTERVAL)).allMatch(log -> log.totals().messages() == 0 && log.problem() == null);
    }

    @Test
    void partitionsShareANewJournalOnceAllHaveReleasedTheOldOne() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);
        PartitionLog first = open(partition(0), INTERVAL);
        reclaim(first);
        assertThat(sharedJournal()).exists();

        reclaim(open(partition(1), INTERVAL));
        assertThat(sharedJournal()).doesNotExist();
        append(first, 1);
        assertThat(sharedJournal()).exists();

        crash();
        assertThat(openAll(2, PLAIN)).extracting(log -> log.totals().messages()).containsExactly(11L, 10L);
        closeAll();
        assertThat(sharedJournal()).doesNotExist();
    }

    @Test
    void aPartitionThatFailedToCloseReopensFromTheJournal() {
        PartitionLog failing = logs.open(DiskLogStore.id(partition(0)), INTERVAL, Runnable::run);
        open(partition(1), INTERVAL);
        append(failing, 10);
        failWrites(partition(0), "Input/output error");
        assertThatThrownBy(failing::close).hasMessageContaining("Input/output error");
        heal();

        assertThat(open(partition(0), INTERVAL).totals().messages()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void unreadablePagesAreReportedAndTheFileIsQuarantined(boolean resized) throws IOException {
        fillAndCrash(1, 10, 1, INTERVAL);
        failReadsFromPage(sharedJournal(), 7);

        PartitionLog log = resized ? openAfterResize(0) : open(partition(0), INTERVAL);
        reclaim(log);

        assertThat(log.totals().messages()).isEqualTo(7);
        assertThat(log.problem()).contains("unreadable pages");
        assertThat(bridge()).isDirectoryContaining("glob:**/shared-journal.corrupt-*");
        assertThat(sharedJournal()).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"0, false, false", "1, false, false", "1, true, false", "0, false, true", "1, false, true"})
    void aCorruptFirstPageIsCountedAndReported(int seconds, boolean resized, boolean zeroed) throws IOException {
        PartitionSettings settings = PLAIN.committingEvery(Duration.ofSeconds(seconds));
        fillAndCrash(1, 10, 1, settings);
        Path journal = sharedJournal();
        byte[] bytes = Files.readAllBytes(journal);
        bytes[500] ^= 1;
        Files.write(
                journal,
                ByteBuffer.wrap(bytes).put(new byte[zeroed ? PAGE_BYTES : 0]).array());

        PartitionLog log = resized ? openAfterResize(0) : open(partition(0), settings);

        assertThat(log.totals().messages()).isEqualTo(9);
        assertThat(log.lostRecords()).isOne();
        assertThat(log.problem()).contains("1 messages are lost");
    }

    @Test
    void aSegmentDeletedOnAFullDiskBeforeItsCheckpointIsNoLoss() throws IOException {
        PartitionLog log = open(partition(0), INTERVAL);
        append(log, 300);
        append(log, 1);
        crash();
        PartitionLog draining = open(partition(0), INTERVAL);
        fillDisk();
        for (int offset = 0; offset < 300; offset++) {
            draining.settle(
                    offset,
                    ((PartitionLog.Intact) draining.read(offset)).record().size());
        }
        assertThatThrownBy(draining::checkpoint).hasMessageContaining("No space left");
        crash();

        PartitionLog recovered = open(partition(0), INTERVAL);
        assertThat(recovered.totals().messages()).isOne();
        assertThat(recovered.problem()).isNull();
    }

    @Test
    void aResizeKeepsTheMessagesOfALeftoverJournal() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);

        assertThat(openAfterResize(1).totals().messages()).isEqualTo(10);
        assertThat(open(partition(1), INTERVAL).totals().messages()).isZero();
    }

    @Test
    void aResizeFsyncsThePartitionsBeforeItDeletesTheJournal() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);
        List<String> steps = recordSteps();

        new QueueLayout(bridge(), disk).prepare(7);

        for (int index = 0; index < 2; index++) {
            assertThat(steps)
                    .containsSubsequence(
                            "create " + partition(index).resolve(PartitionDirectory.JOURNAL),
                            "fsync " + partition(index),
                            "delete " + sharedJournal());
        }
    }

    @Test
    void aSegmentThatIsRebuiltFromADamagedJournalIsDurableAtOnce() throws IOException {
        fillAndCrash(1, 10, 1, INTERVAL);
        byte[] bytes = Files.readAllBytes(sharedJournal());
        bytes[3 * PAGE_BYTES + 500] ^= 1;
        Files.write(sharedJournal(), bytes);
        List<String> steps = recordSteps();

        assertThat(open(partition(0), INTERVAL).totals().messages()).isPositive();

        int created = steps.indexOf("create " + new PartitionDirectory(partition(0), disk).segment(0));
        assertThat(created).isNotNegative();
        assertThat(steps.get(created + 1)).isEqualTo("fsync " + partition(0));
    }

    /** A large batch bypasses the journal, so the journal has a gap that only the deleted segment filled. */
    @Test
    void theRecordsOfASegmentThatWasDeletedOnAFullDiskAreNotCountedAsLost() throws IOException {
        new QueueLayout(bridge(), disk).prepare(1);
        PartitionLog before = open(partition(0), PLAIN);
        List.of(3, 200, 3).forEach(count -> append(before, count));
        crash();
        Files.delete(new PartitionDirectory(partition(0), disk).segment(0));

        PartitionLog log = open(partition(0), PLAIN);

        assertThat(LongStream.range(0, log.endOffset())
                        .filter(offset -> !log.settled().contains(offset)))
                .contains(203L, 204L, 205L)
                .allMatch(offset -> log.read(offset) instanceof PartitionLog.Intact);
        assertThat(log.problem()).isNull();
    }

    /** Records the changes of directories, and their fsyncs. */
    private List<String> recordSteps() {
        List<String> steps = new ArrayList<>();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeMove(Path source, Path target) {
                steps.add("create " + target);
            }

            @Override
            public void beforeDirectorySync(Path directory) {
                steps.add("fsync " + directory);
            }

            @Override
            public void beforeDelete(Path path) {
                steps.add("delete " + path);
            }
        });
        return steps;
    }

    @Test
    void aRetriedResizeRepeatsNoEntries() throws IOException {
        fillAndCrash(4, 10, 10, INTERVAL);
        failWrites(partition(3), "Input/output error");
        assertThatThrownBy(() -> new QueueLayout(bridge(), disk).prepare(7)).hasMessageContaining("Input/output error");
        long bytes = bytesOnDisk();

        assertThatThrownBy(() -> openAfterResize(3)).hasMessageContaining("Input/output error");

        assertThat(bytesOnDisk()).isEqualTo(bytes);
        heal();
        assertThat(openAfterResize(3).totals().messages()).isEqualTo(100);
    }

    @Test
    void aPurgeNeedsNoSpace() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);
        BridgeDirectories directories = new BridgeDirectories(base, disk);
        fillDisk();

        directories.delete(DiskLogStore.id(bridge()));

        assertThat(bridge()).doesNotExist();
    }

    @Test
    void aResizeWaitsForSpace() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);
        long bytes = bytesOnDisk();
        disk.leave(0);

        assertThatThrownBy(() -> openAfterResize(0)).hasMessageContaining("is full");

        assertThat(bytesOnDisk()).isEqualTo(bytes);
    }

    @Test
    void aResizeDoesNotReplaceTheJournalOfAnOpenPartition() throws IOException {
        fillAndCrash(2, 1, 10, INTERVAL);
        open(partition(1), INTERVAL);

        assertThatThrownBy(() -> openAfterResize(0)).hasMessageContaining("is in use");

        assertThat(sharedJournal()).exists();
    }
}
