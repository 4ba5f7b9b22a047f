package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.Totals;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which segments are compressed, and when. */
class CompressionTest {

    private static final PartitionSettings SETTINGS = settings(2 * MEGABYTE, PartitionSettings.Use.BRIDGE);
    private static final LongFunction<byte[]> NUMBERS = offset -> ("21." + offset % 97).getBytes(UTF_8);
    private static final int BATCH = 500;

    @TempDir(factory = InMemory.class)
    Path directory;

    private final FaultyDisk disk = new FaultyDisk();
    private final LogStore logs = new DiskLogStore(InstantSource.system(), disk);

    private static PartitionSettings settings(long segmentBytes, PartitionSettings.Use use) {
        return new PartitionSettings(segmentBytes, Long.MAX_VALUE, true, use, QueueLimits.NONE).compressing(true);
    }

    private ReadingsLog open(String name, PartitionSettings settings, LongFunction<byte[]> payloads) {
        return new ReadingsLog(logs, directory.resolve(name), settings, payloads);
    }

    private ReadingsLog filled(String name, PartitionSettings settings) {
        ReadingsLog readings = open(name, settings, ReadingsLog.JSON);
        readings.fill(1, BATCH);
        return readings;
    }

    /** The bytes per message in the first segment, which gets one message with each commit. */
    private long bytesPerSlowReading(PartitionSettings settings) throws IOException {
        try (ReadingsLog readings = open("0", settings, NUMBERS)) {
            while (readings.files(".seg").size() < 2) {
                readings.append(1);
                readings.reclaimAll();
            }
            assertThat(readings.verify()).isEqualTo(readings.log.endOffset());
            return Files.size(readings.files(".seg").get(0)) / readings.firstOffsetOfSegment(1);
        }
    }

    @Test
    void smallReadingsOfASlowSourceTakeLessThanTheirRecords() throws IOException {
        assertThat(bytesPerSlowReading(SETTINGS)).isLessThan(10);
    }

    @Test
    void aSmallCommitDoesNotWriteEarlierBlocksAgain() throws IOException {
        assertThat(bytesPerSlowReading(SETTINGS.compressing(false))).isBetween(30L, 130L);
    }

    @Test
    void aCompressedBacklogOpensWithTheSameTotals() {
        Totals before;
        try (ReadingsLog readings = open("a", SETTINGS, ReadingsLog.JSON)) {
            readings.fill(2, BATCH);
            readings.settle(0, 10);
            readings.reclaimAll();
            readings.settle(100, 110);
            readings.settle(115, 1_000);
            assertThat(readings.rewrittenSegments()).hasSize(2);
            before = readings.log.totals();
        }
        try (ReadingsLog readings = open("a", SETTINGS, ReadingsLog.JSON)) {
            assertThat(readings.log.totals().bytes()).isEqualTo(before.bytes());
            assertThat(readings.verify()).isEqualTo(before.messages());
            assertThat(readings.log.problem()).isNull();
        }
    }

    /** Its 6,000 records are numbers, except for a picture, whose block is not deflated. */
    @Test
    void theRecordedLayout2Opens() throws IOException {
        Path partition = Files.createDirectory(directory.resolve("a"));
        Files.copy(
                Path.of("src/test/upgrade/segment-layout-2.seg"),
                partition.resolve("0000000000000000000-0000000000000006000.seg"));

        try (ReadingsLog readings =
                open("a", SETTINGS, offset -> offset == 3_000 ? ReadingsLog.noise(1, 50_000) : NUMBERS.apply(offset))) {
            assertThat(readings.verify()).isEqualTo(6_000);
            assertThat(readings.log.problem()).isNull();
        }
    }

    /** Topics that alternate leave short runs, and topics in bursts leave long ones. */
    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    @Tag("slow")
    @Tag("ci")
    void afterDeletionsByTopicTheShareStillDescribesTheFiles(int run) {
        try (ReadingsLog readings = open("a", settings(MEGABYTE, PartitionSettings.Use.BRIDGE), NUMBERS)) {
            readings.fill(12, 4 * BATCH);
            readings.reclaimAll();
            long sealed = readings.firstOffsetOfSegment(12);
            Totals before = readings.log.totals();
            long tailBytes = readings.files(".seg").get(12).toFile().length();

            for (long offset = 0; offset < sealed; offset += 8L * run) {
                readings.settleWithoutCheckpoint(offset + run, Math.min(sealed, offset + 8L * run));
            }
            readings.log.checkpoint().join();
            readings.reclaimAll();

            Totals after = readings.log.totals();
            assertThat(after.diskShare()).isLessThanOrEqualTo(before.diskShare());
            if (run == 1) {
                assertThat(after.diskShare() - tailBytes).isGreaterThan((after.fileBytes() - tailBytes) / 2);
            } else {
                assertThat(after.diskShare() - tailBytes).isLessThan((before.diskShare() - tailBytes) / 2);
            }
            assertThat(readings.verify()).isEqualTo(after.messages());
        }
    }

    @Test
    void aSparseCompressedSegmentIsCompactedAndStaysCompressed() throws IOException {
        PartitionSettings queue = settings(4 * MEGABYTE, PartitionSettings.Use.QUEUE);
        try (ReadingsLog readings = open("a", queue, ReadingsLog.JSON)) {
            readings.fill(1, BATCH);
            readings.reclaimAll();
            long before = Files.size(readings.files(".seg").get(0));
            long sealed = readings.firstOffsetOfSegment(1);

            readings.settle(sealed / 4, sealed);
            readings.reclaimAll();

            assertThat(Files.size(readings.files(".seg").get(0))).isLessThan(before / 3);
            assertThat(readings.verify()).isEqualTo(readings.log.totals().messages());
        }
    }

    @Test
    void appendsContinueBetweenSmallSteps() {
        try (ReadingsLog readings = filled("a", SETTINGS)) {
            int steps = 0;
            for (; readings.rewrittenSegments().isEmpty(); steps++) {
                readings.step();
                readings.append(1);
            }

            assertThat(steps).isGreaterThanOrEqualTo(7);
            assertThat(readings.verify()).isEqualTo(readings.log.endOffset());
        }
    }

    @Test
    void picturesAreNotWrittenTwice() {
        Set<String> written = new HashSet<>();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path file, long position, ByteBuffer bytes) {
                written.add(file.getFileName().toString());
            }
        });
        try (ReadingsLog pictures = open("a", SETTINGS, offset -> ReadingsLog.noise(offset, 100_000))) {
            pictures.fill(2, 1);

            assertThat(pictures.reclaimAll()).isPositive();

            assertThat(written).isNotEmpty().noneMatch(name -> name.endsWith(".rewriting"));
        }
    }

    /** Deflating their topics and filling the blocks would save a quarter together, but neither does alone. */
    @Test
    void smallRandomPayloadsAreNotWrittenTwice() {
        try (ReadingsLog random = open("a", SETTINGS, offset -> ReadingsLog.noise(offset, 100))) {
            random.fill(1, 1);

            assertThat(random.reclaimAll()).isPositive();

            assertThat(random.rewrittenSegments()).isEmpty();
        }
    }

    @Test
    void randomPayloadsInSmallCommitsAreRewrittenWithoutDeflating() throws IOException {
        PartitionSettings smallCommits = settings(MEGABYTE / 8, PartitionSettings.Use.BRIDGE);
        try (ReadingsLog random = open("a", smallCommits, offset -> ReadingsLog.noise(offset, 256))) {
            random.fill(1, 1);

            random.reclaimAll();

            assertThat(random.rewrittenSegments()).hasSize(1);
            assertThat(Files.size(random.files(".seg").get(0))).isLessThan(MEGABYTE / 8 * 3 / 4);
            assertThat(new String(Files.readAllBytes(random.files(".seg").get(0)), UTF_8))
                    .contains("mqdqblk\1")
                    .doesNotContain("mqdqblk\2");
            assertThat(random.verify()).isEqualTo(random.log.endOffset());
        }
    }

    @Test
    void aNewFileThatCannotBeReadDoesNotReplaceTheSegment() {
        Set<Path> unreadable = new HashSet<>();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeRead(Path file, long position, int length) throws IOException {
                if (file.toString().endsWith(".rewriting")) {
                    unreadable.add(file);
                    throw new IOException("Input/output error");
                }
            }
        });
        try (ReadingsLog readings = filled("a", SETTINGS)) {
            readings.reclaimAll();

            assertThat(unreadable).hasSize(1);
            assertThat(readings.rewrittenSegments()).isEmpty();
            assertThat(readings.verify()).isEqualTo(readings.log.endOffset());
        }
    }

    @Test
    void aLogThatKeepsUpIsNotCompressed() {
        try (ReadingsLog readings = filled("a", SETTINGS)) {
            readings.settle(0, 2 * BATCH);

            assertThat(readings.reclaimAll()).isZero();
        }
    }

    @Test
    void itStopsWhenTheSegmentIsBeingDrained() {
        try (ReadingsLog readings = filled("a", SETTINGS)) {
            readings.step();
            readings.settle(0, 2 * BATCH);

            assertThat(readings.reclaimAll()).isOne();
            assertThat(readings.rewrittenSegments()).isEmpty();
        }
    }

    @Test
    void theSettingAppliesAtOnce() {
        PartitionSettings large = settings(4 * MEGABYTE, PartitionSettings.Use.BRIDGE);
        try (ReadingsLog readings = filled("a", large.compressing(false))) {
            assertThat(readings.reclaimAll()).isZero();
            readings.log.reconfigure(large);
            readings.stepUntilTheNewFileExists();

            readings.log.reconfigure(large.compressing(false));

            assertThat(readings.files(".rewriting")).isEmpty();
            assertThat(readings.reclaimAll()).isZero();
        }
    }

    @Test
    void aLogWithKeysIsNotCompressed() {
        try (ReadingsLog readings = filled("a", settings(2 * MEGABYTE, PartitionSettings.Use.LAST_VALUE_QUEUE))) {
            readings.reclaimAll();

            assertThat(readings.rewrittenSegments()).isEmpty();
        }
    }

    @Test
    void aQueueWithGroupsIsPackedWithoutDeflating() throws IOException {
        PartitionSettings grouped =
                settings(MEGABYTE / 2, PartitionSettings.Use.QUEUE).groupedBy(1);
        try (ReadingsLog readings = open("a", grouped, NUMBERS)) {
            while (readings.rewrittenSegments().isEmpty()) {
                readings.append(1);
                readings.reclaimAll();
            }

            Path packed = readings.rewrittenSegments().get(0);
            assertThat(Files.size(packed)).isLessThan(MEGABYTE / 4);
            assertThat(Files.readString(packed, ISO_8859_1)).doesNotContain("mqdqblk\2");
            assertThat(readings.verify()).isEqualTo(readings.log.endOffset());
        }
    }

    @Test
    void oneLogOfAVolumeCompressesAtATimeAndWakesTheNext() {
        try (ReadingsLog first = filled("a", SETTINGS);
                ReadingsLog second = filled("b", SETTINGS)) {
            first.step();
            assertThat(second.log.isReclaimDue()).isFalse();

            first.reclaimAll();

            assertThat(second.wakeUps).hasValue(1);
            second.reclaimAll();
            assertThat(second.rewrittenSegments()).hasSize(1);
        }
    }

    @Test
    void aClosedLogLeavesItsTurnToTheNext() {
        try (ReadingsLog second = filled("b", SETTINGS)) {
            try (ReadingsLog first = filled("a", SETTINGS)) {
                first.step();
            }

            assertThat(second.log.isReclaimDue()).isTrue();
        }
    }

    @Test
    void aStalledCompressionDoesNotStopAnotherVolume() {
        try (ReadingsLog first = filled("a", SETTINGS);
                ReadingsLog second = filled("b", SETTINGS)) {
            second.log.identify(new PartitionId("b", 0), "another volume");
            first.step();

            second.reclaimAll();

            assertThat(second.rewrittenSegments()).hasSize(1);
        }
    }

    @Test
    void theOverflowEstimateKnowsThatOldMessagesAreSmaller() {
        try (ReadingsLog readings = filled("a", SETTINGS)) {
            readings.reclaimAll();
            readings.append(4_000);
            long limit = MEGABYTE;

            long estimate = readings.log.countOverflow(limit);

            while (readings.log.totals().diskShare() > limit) {
                long oldest = readings.log.settled().low();
                readings.settle(oldest, oldest + 10);
            }
            assertThat(estimate).isCloseTo(readings.log.settled().low(), withinPercentage(1));
        }
    }
}
