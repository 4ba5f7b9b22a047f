package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static dev.mqttdq.store.QueueFixture.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.store.record.BlockBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentFilesTest {

    private static final PartitionSettings SETTINGS = new PartitionSettings(MEGABYTE, 100 * MEGABYTE, false);

    @TempDir
    Path directory;

    @Test
    void segmentsStayWithinTheirMaximumSize() throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            append(queue, 5_000);
        }

        assertThat(segments()).hasSizeGreaterThan(4);
        for (Path segment : segments()) {
            assertThat(Files.size(segment)).isLessThanOrEqualTo(MEGABYTE + MEGABYTE / 8);
        }
    }

    @ParameterizedTest
    @ValueSource(chars = {'\u0660', '\u06f0', '\u09e6'})
    void opensSegmentsThatAreNamedWithArabicPersianOrBengaliDigits(char zero) throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            append(queue, 2_500);
        }
        List<Path> ascii = segments();
        for (Path segment : ascii) {
            Files.move(segment, localized(segment, zero));
        }

        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            assertThat(queue.queue.snapshot().problem()).isNull();
            assertThat(queue.take(2_500))
                    .extracting(StoredMessage::offset)
                    .hasSize(2_500)
                    .isSorted();
        }
        assertThat(segments()).containsAll(ascii);
    }

    @ParameterizedTest
    @CsvSource({"0, 9, 16", "100, 3, 5"})
    void aBurstTakesFewerCommitsIfFsyncsAreSlow(long fsyncMillis, long atLeast, long atMost) throws IOException {
        AtomicLong now = new AtomicLong();
        // Time passes between any two readings.
        InstantSource clock = () -> Instant.ofEpochMilli(now.addAndGet(fsyncMillis));
        PartitionQueues queues = new PartitionQueues(new DiskLogStore(clock), InstantSource.system(), System::nanoTime);
        try (QueueFixture queue = QueueFixture.open(directory, QueueFixture.SETTINGS, queues)) {
            List<CompletableFuture<Void>> stored = new ArrayList<>();
            queue.whileItStandsStill(() -> {
                for (int i = 0; i < 512; i++) {
                    stored.add(queue.appendAsync(message(new byte[16 << 10])));
                }
            });
            stored.forEach(QueueFixture::await);
        }

        try (MVStore store = new MVStore.Builder()
                .fileName(segments().get(0).toString())
                .readOnly()
                .open()) {
            assertThat(store.getCurrentVersion()).as("commits for 8 MB").isBetween(atLeast, atMost);
        }
    }

    @Test
    void aLocalizedSegmentNeverOverwritesAnother() throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            append(queue, 2_500);
        }
        Files.writeString(localized(segments().get(0), '\u0660'), "other content");

        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            assertThat(queue.queue.snapshot().problem())
                    .contains("has the offset of another segment; the file is kept");
            assertThat(queue.take(2_500)).hasSize(2_500);
        }
    }

    private static Path localized(Path segment, char zero) {
        StringBuilder name = new StringBuilder();
        segment.getFileName()
                .toString()
                .chars()
                .forEach(c -> name.appendCodePoint(Character.isDigit(c) ? zero + c - '0' : c));
        return Path.of(
                URI.create(segment.getParent().toUri() + URLEncoder.encode(name.toString(), StandardCharsets.UTF_8)));
    }

    @Test
    void theHeaderNamesTheLastCommit() throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            for (int i = 0; i < 30; i++) {
                queue.append("a", "b".repeat(BlockBuilder.FULL_BYTES + 100 * i));
                Path copy = directory.resolve("copy");
                Files.copy(segments().get(0), copy, StandardCopyOption.REPLACE_EXISTING);
                MVStore store = new MVStore.Builder()
                        .fileName(copy.toString())
                        .readOnly()
                        .open();
                try {
                    assertThat(DataUtils.readHexLong(store.getStoreHeader(), "version", 0))
                            .isEqualTo(store.getCurrentVersion());
                } finally {
                    store.closeImmediately();
                }
            }
        }
    }

    @Test
    void consumedSegmentsAreDeletedWhileIdle() throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            append(queue, 5_000);
            int before = segments().size();

            queue.publish(queue.take(2_500));
            await().untilAsserted(() -> assertThat(segments()).hasSizeLessThanOrEqualTo(before / 2 + 1));

            queue.publish(queue.take(2_500));
            await().untilAsserted(() ->
                    assertThat(queue.queue.snapshot().bytesOnDisk()).isLessThan(2 * MEGABYTE));
        }
    }

    @Test
    void onlySegmentsWithUnsettledMessagesRemain() throws IOException {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            append(queue, 5_000);
            List<StoredMessage> all = queue.take(5_000);

            queue.publish(all.subList(1, 4_999));

            // The last message may still be in the journal.
            await().untilAsserted(() -> assertThat(segments()).hasSizeLessThanOrEqualTo(2));
            queue.queue.rewind();
            assertThat(queue.take(2))
                    .extracting(StoredMessage::offset)
                    .containsExactly(all.get(0).offset(), all.get(4_999).offset());
        }
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            assertThat(queue.queue.snapshot().buffered()).isEqualTo(2);
            assertThat(queue.queue.snapshot().problem()).isNull();
            assertThat(queue.counters.drop()).isZero();
            assertThat(queue.take(2)).hasSize(2);
        }
    }

    @Test
    void singleMessageBatchesAddLittleOverhead() {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            for (int i = 0; i < 2_000; i++) {
                queue.append(message(new byte[256]));
            }

            PartitionSnapshot snapshot = queue.queue.snapshot();
            assertThat(snapshot.bytesOnDisk()).isLessThan(snapshot.liveBytes() * 2);
        }
    }

    @Test
    void storesLargeMessagesIntact() {
        byte[] large = new byte[(int) (3 * MEGABYTE)];
        large[large.length - 1] = 7;
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            queue.append("small");
            queue.append(message(large));
            queue.append("small too");
        }
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            List<StoredMessage> all = queue.take(3);
            assertThat(all.get(1).message().payload()).isEqualTo(large);
            assertThat(QueueFixture.text(all.get(2))).isEqualTo("small too");
        }
    }

    @Test
    void aSegmentIsWrittenByOneProcessOnly() throws IOException {
        for (int round = 0; round < 3; round++) {
            try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
                queue.append("round " + round);
            }
        }

        assertThat(segments()).hasSize(3);
    }

    @Test
    void rejectsAnOversizedMessage() {
        try (QueueFixture queue = QueueFixture.open(directory, SETTINGS)) {
            byte[] huge = new byte[(int) Math.min(PartitionQueues.largestRecordBytes(), Integer.MAX_VALUE - 64)];

            CompletableFuture<Void> refused = queue.appendAsync(message(huge));

            assertThat(refused).failsWithin(Duration.ofMinutes(1));
            assertThat(queue.counters.drop(DropReason.TOO_LARGE)).isEqualTo(1);
            assertThat(queue.counters.enqueue()).isEqualTo(1);
            assertThat(queue.counters.dequeue()).isEqualTo(1);
        }
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".seg")).toList();
        }
    }

    private static void append(QueueFixture queue, int count) {
        List<CompletableFuture<Void>> stored = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            stored.add(queue.appendAsync(message(new byte[1024])));
        }
        stored.forEach(QueueFixture::await);
    }
}
