package dev.mqttdq.store.disk;

import static dev.mqttdq.store.QueueFixture.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.store.Block;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of small groups, which are in no segment yet. */
class JournalTest {

    /** All entries are of one length, so that old ones stand where new ones are looked for. */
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
        return partition.resolve(Journal.FILE);
    }

    @Test
    void takesASmallGroupWithOneWriteThatIsForced() {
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
    void isNoLongerNeededAfterAClose() {
        try (QueueFixture queue = QueueFixture.open(partition())) {
            queue.append("one", "two");
            assertThat(journal(partition())).exists();
        }

        assertThat(journal(partition())).doesNotExist();
        assertThat(texts(partition())).containsExactly("one", "two");
    }

    @Test
    void holdsAtAnyTimeWhatIsInNoSegmentAndNothingTwice() {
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
    void anEntryWithARecordOfAnEarlierOneInItIsNone() throws IOException {
        int count = COUNT / 2;
        try (QueueFixture queue = openInNoTime(partition(), Disk.REAL)) {
            append(queue, count);
            queue.whileItStandsStill(() -> QueueFixture.copy(partition(), crashed()));
        }
        byte[] bytes = Files.readAllBytes(journal(crashed()));
        int entry = entryBytes(bytes);
        int last = 0;
        while (ByteBuffer.wrap(bytes).getLong(last + Long.BYTES) < count - 1) {
            last += entry;
        }
        // As if the device had written no more than the header, where an entry of the same length stood before.
        System.arraycopy(bytes, Block.HEADER_BYTES, bytes, last + Block.HEADER_BYTES, entry - Block.HEADER_BYTES);
        Files.write(journal(crashed()), bytes);

        assertThat(texts(crashed())).isEqualTo(numbers(0, count - 1));
    }

    @Test
    void costsWhatWasInItWhenItIsLost() throws IOException {
        fillAndCrash();
        Files.delete(journal(crashed()));

        costsSomeOfTheLast();
    }

    @Test
    void costsWhatStandsBehindADamageInIt() throws IOException {
        fillAndCrash();
        byte[] bytes = Files.readAllBytes(journal(crashed()));
        bytes[3 * entryBytes(bytes) + 500] ^= 1;
        Files.write(journal(crashed()), bytes);

        costsSomeOfTheLast();
    }

    private void costsSomeOfTheLast() {
        try (QueueFixture queue = QueueFixture.open(crashed())) {
            List<String> found = trimmed(queue.takeAll());

            int lost = COUNT - 1 - found.size();
            assertThat(lost).isBetween(1, 48);
            assertThat(found).isEqualTo(numbers(1, COUNT - lost));
            assertThat(queue.counters.drop(DropReason.CORRUPT)).isEqualTo(lost);
            assertThat(queue.queue.snapshot().problem()).contains(lost + " messages are lost");
            queue.append("next");
            assertThat(queue.take(1)).extracting(StoredMessage::offset).containsExactly((long) COUNT);
        }
    }

    @Test
    void ofANewerVersionStaysAsItIs() throws IOException {
        fillAndCrash();
        byte[] newer = Files.readAllBytes(journal(crashed()));
        newer[7] = 2;
        ByteBuffer.wrap(newer).putInt(40, Block.crc(newer, 0, 40));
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

    private static int entryBytes(byte[] journal) {
        return Block.HEADER_BYTES + ByteBuffer.wrap(journal).getInt(36) + Integer.BYTES;
    }

    private static BridgeMessage numbered(int number) {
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
