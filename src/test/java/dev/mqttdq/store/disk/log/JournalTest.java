package dev.mqttdq.store.disk.log;

import static dev.mqttdq.store.QueueFixture.message;
import static dev.mqttdq.store.disk.journal.JournalPages.PAGE_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.journal.JournalEntry;
import dev.mqttdq.store.disk.journal.JournalPages;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.store.record.Block;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of small groups, which are in no segment yet. */
class JournalTest {

    private static final int PAYLOAD = 1_000;
    /** More than fill a block. */
    private static final int COUNT = 70;

    @TempDir
    Path base;

    private Path partition() {
        return base.resolve("partition");
    }

    private Path crashed() {
        return base.resolve("crashed");
    }

    private static Path journal(Path partition) {
        return partition.resolve(PartitionDirectory.JOURNAL);
    }

    @Test
    void storesASmallBatchWithOneWriteAndOneFsync() {
        FaultyDisk disk = new FaultyDisk();
        List<String> changes = new CopyOnWriteArrayList<>();
        try (QueueFixture queue = openInNoTime(partition(), disk)) {
            queue.append("first");
            disk.watch(new FaultyDisk.Watcher() {
                @Override
                public void beforeWrite(Path file, long position, ByteBuffer bytes) {
                    changes.add("write " + file.getFileName());
                }

                @Override
                public void beforeForce(Path file) {
                    changes.add("force " + file.getFileName());
                }
            });

            queue.append("second");

            assertThat(changes).containsExactly("write journal", "force journal");
        }
    }

    @Test
    void isDeletedOnClose() {
        try (QueueFixture queue = QueueFixture.open(partition())) {
            queue.append("one", "two");
            assertThat(journal(partition())).exists();
        }

        assertThat(journal(partition())).doesNotExist();
        assertThat(texts(partition())).containsExactly("one", "two");
    }

    @Test
    void aCrashAtAnyTimeLosesAndDuplicatesNothing() {
        List<String> stored = new ArrayList<>();
        try (QueueFixture queue = QueueFixture.open(partition())) {
            for (int i = 0; i < COUNT; i++) {
                stored.add(Integer.toString(i));
                queue.append(numbered(i));
                Path copy = base.resolve("copy" + i);
                queue.whileItStandsStill(() -> QueueFixture.copy(partition(), copy));

                assertThat(texts(copy)).isEqualTo(stored);
                // Once more, on what the first opening made of it.
                assertThat(texts(copy)).isEqualTo(stored);
            }
        }
    }

    @Test
    void neverWritesAPageWithAnAcknowledgedMessageAgainInTheSameRound() {
        FaultyDisk disk = new FaultyDisk();
        List<Long> pages = new CopyOnWriteArrayList<>();
        try (QueueFixture queue = openInNoTime(partition(), disk)) {
            queue.append("first");
            disk.watch(new FaultyDisk.Watcher() {
                @Override
                public void beforeWrite(Path file, long position, ByteBuffer bytes) {
                    pages.add(position / PAGE_BYTES);
                }
            });
            append(queue, 5);

            assertThat(pages).containsExactly(1L, 2L, 3L, 4L, 5L);
        }
    }

    @Test
    void aDamagedPageCostsOnlyItsOwnMessage() throws IOException {
        try (QueueFixture queue = openInNoTime(partition(), Disk.REAL)) {
            append(queue, 10);
            queue.whileItStandsStill(() -> QueueFixture.copy(partition(), crashed()));
        }
        byte[] bytes = Files.readAllBytes(journal(crashed()));
        bytes[3 * PAGE_BYTES + 500] ^= 1;
        Files.write(journal(crashed()), bytes);

        try (QueueFixture queue = QueueFixture.open(crashed())) {
            assertThat(trimmed(queue.take(9))).containsExactly("0", "1", "2", "4", "5", "6", "7", "8", "9");
            queue.settledSnapshot();
            assertThat(queue.counters.drop(DropReason.CORRUPT)).isOne();
            assertThat(queue.queue.snapshot().problem()).contains("1 messages are lost");
        }
    }

    @Test
    void keepsASettlementThroughAKill() {
        fillAndCrash();

        assertThat(texts(crashed())).isEqualTo(numbers(1, COUNT));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void pagesReturnTheirEntriesWhereverTheRingStarts(long seed) {
        Random random = new Random(seed);
        JournalPages pages = new JournalPages();
        List<JournalEntry> entries = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            byte[] bytes = new byte[1 + random.nextInt(random.nextBoolean() ? 50 : 10_000)];
            random.nextBytes(bytes);
            entries.add(new JournalEntry(bytes));
        }
        ByteBuffer encoded = pages.encode(entries);
        int start = random.nextInt(encoded.limit() / PAGE_BYTES) * PAGE_BYTES;
        byte[] ring = ByteBuffer.allocate(encoded.limit())
                .put(encoded.slice(start, encoded.limit() - start))
                .put(encoded.slice(0, start))
                .array();

        assertThat(wrapped(JournalPages.decode(base, ring))).containsExactlyInAnyOrderElementsOf(wrapped(entries));
    }

    private static List<ByteBuffer> wrapped(List<JournalEntry> entries) {
        return entries.stream().map(entry -> ByteBuffer.wrap(entry.bytes())).toList();
    }

    @Test
    void aJournalOfANewerVersionIsLeftUnchanged() throws IOException {
        fillAndCrash();
        byte[] newer = Files.readAllBytes(journal(crashed()));
        newer[7] = 3;
        ByteBuffer.wrap(newer).putInt(8, Block.crc(newer, 0, 8));
        Files.write(journal(crashed()), newer);

        try (QueueFixture queue = QueueFixture.open(crashed())) {
            assertThat(queue.queue.snapshot().broken()).isTrue();
            assertThat(queue.queue.snapshot().problem())
                    .contains("newer version", crashed().toString());
        }
        assertThat(journal(crashed())).hasBinaryContent(newer);
    }

    /** Stores messages one by one, ends the first, and keeps what a crash would leave when that is recorded. */
    private void fillAndCrash() {
        try (QueueFixture queue = QueueFixture.open(partition())) {
            append(queue, COUNT);
            queue.publish(queue.take(1));
            queue.settledSnapshot();
            queue.whileItStandsStill(() -> QueueFixture.copy(partition(), crashed()));
        }
    }

    private static void append(QueueFixture queue, int count) {
        for (int i = 0; i < count; i++) {
            queue.append(numbered(i));
        }
    }

    /** A partition that records nothing that has ended, since no time passes for it. */
    private static QueueFixture openInNoTime(Path partition, Disk disk) {
        return QueueFixture.open(
                partition,
                QueueFixture.SETTINGS,
                new PartitionQueues(new DiskLogStore(InstantSource.system(), disk), InstantSource.system(), () -> 0));
    }

    private static ApplicationMessage numbered(int number) {
        return message(Arrays.copyOf((number + " ").getBytes(UTF_8), PAYLOAD));
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    private static List<String> trimmed(List<StoredMessage> messages) {
        return messages.stream()
                .map(message -> QueueFixture.text(message).trim())
                .toList();
    }

    /** All that a partition holds, which must call itself well. */
    private static List<String> texts(Path partition) {
        try (QueueFixture queue = QueueFixture.open(partition)) {
            assertThat(queue.queue.snapshot().problem()).isNull();
            assertThat(queue.counters.drop()).isZero();
            return trimmed(queue.takeAll());
        }
    }
}
