package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.disk.journal.JournalPages;
import dev.mqttdq.store.disk.log.SimulatedDisk.Overwrite;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.record.BlockBuilder;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Damage, failures and a full disk, during a compression and after it. */
@Tag("slow")
class CompressionFaultTest {

    /** Its compression takes several commits. */
    private static final PartitionSettings SETTINGS =
            new PartitionSettings(4 * MEGABYTE, Long.MAX_VALUE, true).compressing(true);

    private static final int BATCH = 1_000;
    private static final int SETTLED = 10;
    private static final int RECORDS_PER_BLOCK = BlockBuilder.FULL_BYTES / ReadingsLog.JSON.apply(0).length;

    @TempDir(factory = InMemory.class)
    Path directory;

    private Instant now = Instant.parse("2027-01-01T00:00:00Z");
    private final InstantSource clock = () -> now;

    private ReadingsLog open(LogStore logs, Path partition) {
        return new ReadingsLog(logs, partition, SETTINGS, ReadingsLog.JSON);
    }

    private ReadingsLog filled(LogStore logs, Path partition) {
        ReadingsLog readings = open(logs, partition);
        readings.fill(1, BATCH);
        readings.settle(0, SETTLED);
        return readings;
    }

    private SimulatedDisk simulatedDisk(Path base, long seed) throws IOException {
        SimulatedDisk.assumeSupported();
        return new SimulatedDisk(
                Files.createDirectories(base.resolve("data")),
                Files.createDirectories(base.resolve("links")),
                new Random(seed));
    }

    private static void assertWhole(ReadingsLog readings) {
        assertThat(readings.verify()).isEqualTo(readings.log.endOffset() - SETTLED);
        assertThat(readings.log.lostRecords()).isZero();
        assertThat(readings.log.problem()).isNull();
    }

    private static void assertLossIsSmallAndCounted(ReadingsLog readings) {
        long lost = readings.log.endOffset() - SETTLED - readings.verify();
        assertThat(lost).isBetween(1L, 2L * RECORDS_PER_BLOCK);
        assertThat(readings.log.lostRecords()).isEqualTo(lost);
        assertThat(readings.log.problem()).contains("messages are lost");
    }

    private static void overwritePage(Path file, long page) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(
                    ByteBuffer.wrap(ReadingsLog.noise(page, JournalPages.PAGE_BYTES)), page * JournalPages.PAGE_BYTES);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aPowerFailureAtAnyFsyncLosesNothing(Overwrite overwrite) throws IOException {
        int nth = 0;
        boolean lastRun = false;
        while (!lastRun) {
            AtomicBoolean failed = new AtomicBoolean();
            Path base = directory.resolve("run-" + ++nth);
            SimulatedDisk disk = simulatedDisk(base, nth);
            disk.setOverwrite(overwrite);
            long end;
            try (ReadingsLog readings = filled(disk.logs(clock), base.resolve("data/a"))) {
                end = readings.log.endOffset();
                disk.beforeSync(nth, () -> {
                    failed.set(true);
                    disk.failPower();
                });
                readings.reclaimAll();
                lastRun = !failed.get();
                if (lastRun) {
                    disk.failPower();
                }
            }
            disk.reboot();
            try (ReadingsLog readings = open(disk.logs(clock), base.resolve("data/a"))) {
                assertThat(readings.verify()).as("after fsync %d", nth).isEqualTo(end - SETTLED);
                assertThat(readings.log.lostRecords()).isZero();
                assertThat(readings.files(".rewriting")).isEmpty();
            }
        }
        assertThat(nth).isBetween(5, 20);
    }

    static IntStream changes() {
        return IntStream.rangeClosed(1, 16);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aFailedWriteChangesNoStatusAndIsRetriedLater(int nth) {
        FaultyDisk disk = new FaultyDisk();
        try (ReadingsLog readings = filled(new DiskLogStore(clock, disk), directory.resolve("a"))) {
            disk.failFrom(nth, "Input/output error", () -> {});

            readings.reclaimAll();

            assertThat(readings.files(".rewriting")).isEmpty();
            assertWhole(readings);
            disk.heal();
            now = now.plusSeconds(10);
            readings.reclaimAll();
            assertThat(readings.rewrittenSegments()).hasSize(1);
            assertWhole(readings);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullDiskSkipsItUntilThereIsRoom(boolean begun) {
        FaultyDisk disk = new FaultyDisk();
        try (ReadingsLog readings = filled(new DiskLogStore(clock, disk), directory.resolve("a"))) {
            if (begun) {
                readings.stepUntilTheNewFileExists();
            }
            disk.leave(Disk.RESERVE_BYTES + MEGABYTE / 4);

            readings.reclaimAll();

            assertThat(readings.rewrittenSegments()).isEmpty();
            assertThat(readings.files(".rewriting")).isEmpty();
            assertWhole(readings);
            // Less than the records, but more than the compressed file.
            disk.leave(Disk.RESERVE_BYTES + 2 * MEGABYTE);
            now = now.plusSeconds(10);
            readings.reclaimAll();
            assertThat(readings.rewrittenSegments()).hasSize(1);
            disk.leave(Long.MAX_VALUE);
        }
    }

    @Test
    void aLastingFailureIsRetriedRarely() {
        FaultyDisk disk = new FaultyDisk();
        try (ReadingsLog readings = filled(new DiskLogStore(clock, disk), directory.resolve("a"))) {
            disk.leave(0);
            int attempts = 0;
            for (int minute = 0; minute < 24 * 60; minute++) {
                attempts += readings.reclaimAll() > 0 ? 1 : 0;
                now = now.plusSeconds(60);
            }

            assertThat(attempts).isBetween(24, 35);
        }
    }

    @Test
    void aFailingCompressionBlocksNoCompaction() {
        FaultyDisk disk = new FaultyDisk();
        PartitionSettings queue = PartitionSettings.ofQueue(false, true, QueueLimits.NONE);
        try (ReadingsLog readings = filled(new DiskLogStore(clock, disk), directory.resolve("a"))) {
            readings.fill(2, BATCH);
            readings.log.reconfigure(queue.compressing(true));
            // A compaction may use half of the reserve, and a compression none of it.
            disk.leave(Disk.RESERVE_BYTES);
            readings.reclaimAll();
            long before = readings.log.storedBytes();

            readings.settle(100, readings.firstOffsetOfSegment(1));
            readings.reclaimAll();

            assertThat(readings.log.storedBytes()).isLessThan(before - 3 * MEGABYTE);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 77, 150, 222})
    void aCorruptPageLosesAtMostTwoBlocksAndTheCopyStaysCompressed(int page) throws IOException {
        LogStore logs = new DiskLogStore(clock);
        Path segment;
        try (ReadingsLog readings = filled(logs, directory.resolve("a"))) {
            readings.reclaimAll();
            segment = readings.rewrittenSegments().get(0);
        }
        long size = Files.size(segment);
        overwritePage(segment, page);

        try (ReadingsLog readings = open(logs, directory.resolve("a"))) {
            assertLossIsSmallAndCounted(readings);
            assertThat(Files.size(segment)).isLessThanOrEqualTo(size);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreadablePageLosesAtMostTwoBlocks(boolean full) throws IOException {
        SimulatedDisk disk = simulatedDisk(directory, 1);
        LogStore logs = disk.logs(clock);
        try (ReadingsLog readings = filled(logs, directory.resolve("data/a"))) {
            readings.reclaimAll();
            disk.makeUnreadable(readings.rewrittenSegments().get(0), 100);
        }
        disk.setFull(full);

        try (ReadingsLog readings = open(logs, directory.resolve("data/a"))) {
            assertLossIsSmallAndCounted(readings);
        }
    }

    @Test
    void aRepairNeedsRoomOnlyForTheCompressedCopy() throws IOException {
        FaultyDisk disk = new FaultyDisk();
        try (ReadingsLog readings = filled(new DiskLogStore(clock, disk), directory.resolve("a"))) {
            readings.reclaimAll();
            overwritePage(readings.rewrittenSegments().get(0), 100);
            disk.leave(Disk.RESERVE_BYTES + 2 * MEGABYTE);

            assertLossIsSmallAndCounted(readings);

            assertThat(readings.log.problem()).contains("the file is kept as");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void damageThatACompressionFindsIsRepairedAndCounted(boolean unreadable) throws IOException {
        SimulatedDisk disk = simulatedDisk(directory, 1);
        try (ReadingsLog readings = filled(disk.logs(clock), directory.resolve("data/a"))) {
            readings.stepUntilTheNewFileExists();
            Path source = readings.files(".seg").get(0);
            if (unreadable) {
                disk.makeUnreadable(source, 800);
            } else {
                overwritePage(source, 800);
            }

            for (int hour = 0; hour < 10; hour++) {
                readings.reclaimAll();
                now = now.plusSeconds(3_600);
            }

            assertThat(readings.rewrittenSegments())
                    .contains(readings.files(".seg").get(0));
            assertLossIsSmallAndCounted(readings);
        }
    }
}
