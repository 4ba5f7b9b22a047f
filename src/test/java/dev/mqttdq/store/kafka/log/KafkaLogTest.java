package dev.mqttdq.store.kafka.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.engine.MessageTag;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log on a partition in memory, where the test decides when each write completes. */
class KafkaLogTest {
    private final Deque<Runnable> results = new ArrayDeque<>();
    private final MemoryPartition partition = new MemoryPartition(results::add);
    private KafkaLog log = open(partition);

    private static KafkaLog open(MemoryPartition stored) {
        return new KafkaLog(stored, new ExtentCache(1), Runnable::run);
    }

    private CompletableFuture<int[]> append(int count, int bytes) {
        return log.append(LongStream.range(log.endOffset(), log.endOffset() + count)
                .mapToObj(offset -> new Append(
                        QueueFixture.message(ByteBuffer.allocate(bytes)
                                .putLong(bytes - Long.BYTES, offset)
                                .array()),
                        null,
                        AppendListener.of(new CompletableFuture<>())))
                .toList());
    }

    private static StoredRecord read(KafkaLog from, long offset) {
        StoredRecord record = ((PartitionLog.Intact) from.read(offset)).record();
        assertThat(ByteBuffer.wrap(record.bytes()).getLong(record.from() + record.length() - Long.BYTES))
                .isEqualTo(offset);
        return record;
    }

    private static void readLive(KafkaLog from, long first, long end, Consumer<StoredRecord> reader) {
        for (long offset = from.settled().next(first);
                offset < end;
                offset = from.settled().next(offset + 1)) {
            reader.accept(read(from, offset));
        }
    }

    private static List<Long> live(KafkaLog from) {
        List<StoredRecord> records = new ArrayList<>();
        readLive(from, 0, from.endOffset(), records::add);
        assertThat(from.totals().messages()).isEqualTo(records.size());
        assertThat(from.totals().bytes())
                .isEqualTo(records.stream().mapToLong(StoredRecord::size).sum());
        return records.stream().map(StoredRecord::offset).toList();
    }

    private static List<MessageTag> tags(KafkaLog from, int modulus) {
        List<MessageTag> tags = new ArrayList<>();
        from.readTags(
                new PartitionLog.Tagger() {
                    @Override
                    public String scheme() {
                        return "modulo " + modulus;
                    }

                    @Override
                    public void read(long first, long end, Consumer<MessageTag> reader) {
                        readLive(
                                from,
                                first,
                                end,
                                record -> reader.accept(new MessageTag(
                                        record.offset(),
                                        record.size(),
                                        record.offset() % 3 == 0 ? null : new MessageTag.KeyHash(record.offset(), -1),
                                        5,
                                        (int) (record.offset() % modulus),
                                        "küche/" + record.offset() % modulus,
                                        new MessageTag.Times(6, 7, record.offset() % 2 == 0 ? null : 8L))));
                    }
                },
                tags::add);
        return tags;
    }

    private void settle(long offset) {
        log.settle(offset, read(log, offset).size());
    }

    private void reclaim() {
        log.reclaim((from, to, reader) -> readLive(log, from, to, reader));
    }

    /** Completes all writes, and does what the partition would do next. */
    private void finish() {
        while (!results.isEmpty() || log.isCheckpointUrgent() || log.isReclaimDue()) {
            if (!results.isEmpty()) {
                results.remove().run();
            } else if (log.isCheckpointUrgent()) {
                log.checkpoint();
            } else {
                reclaim();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    @Tag("ci")
    void aCrashAfterAnyStepKeepsExactlyWhatWasCommitted(long seed) {
        Random random = new Random(seed);
        Set<Long> expected = new TreeSet<>();
        Set<Long> unrecorded = new HashSet<>();
        CompletableFuture<?> appending = CompletableFuture.completedFuture(null);
        CompletableFuture<?> recording = appending;
        int moves = 0;
        tags(log, 7);
        for (int step = 0; step < 500; step++) {
            int choice = random.nextInt(100);
            if (choice < 25 && appending.isDone()) {
                int count = 1 + random.nextInt(12);
                LongStream.range(log.endOffset(), log.endOffset() + count).forEach(expected::add);
                appending = append(count, 8 + random.nextInt(90_000));
            } else if (choice >= 25 && choice < 45) {
                live(log).stream()
                        .filter(offset -> random.nextInt(offset % 40 == 0 ? 100 : 2) == 0)
                        .forEach(offset -> {
                            settle(offset);
                            unrecorded.add(offset);
                        });
            } else if (choice >= 45 && choice < 60 && recording.isDone()) {
                recording = log.checkpoint();
                expected.removeAll(unrecorded);
                unrecorded.clear();
            } else if (choice < 75 && log.isReclaimDue()) {
                reclaim();
                moves++;
            } else if (choice == 99) {
                results.clear();
                unrecorded.clear();
                appending = CompletableFuture.completedFuture(null);
                recording = appending;
                log = open(partition);
                tags(log, 7);
            } else if (!results.isEmpty()) {
                results.remove().run();
            }
            KafkaLog recovered = open(partition.copy());
            assertThat(live(recovered)).as("step %d", step).isEqualTo(List.copyOf(expected));
            assertThat(recovered.problem()).isNull();
            assertThat(tags(recovered, 7)).map(MessageTag::offset).isEqualTo(List.copyOf(expected));
        }
        assertThat(moves).isPositive();
        assertThat(partition.startOffset()).isPositive();
    }

    @Test
    void oneOldMessageDoesNotRetainTheLog() {
        append(1, 100);
        finish();
        for (long offset = 1; offset <= 500; offset++) {
            append(1, 200_000);
            finish();
            settle(offset);
            log.checkpoint();
            finish();
            assertThat(partition.bytes()).isLessThan(9 << 20);
        }
        assertThat(live(open(partition))).containsExactly(0L);
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag("slow")
    void reclaimingScatteredSmallMessagesEnds() {
        for (int i = 0; i < 100; i++) {
            append(4_000, 32);
            finish();
        }
        LongStream.range(0, 400_000).filter(offset -> offset % 8 != 0).forEach(this::settle);
        long before = partition.bytes();
        finish();
        assertThat(partition.bytes()).isLessThan(before);
        assertThat(live(open(partition))).hasSize(50_000);
    }

    @Test
    void openingAndIndexingDoNotReadTheBacklog() {
        tags(log, 7);
        for (int i = 0; i < 400; i++) {
            append(100, 2_000);
            finish();
        }
        partition.bytesRead = 0;
        KafkaLog reopened = open(partition);
        List<MessageTag> stored = tags(reopened, 7);
        assertThat(partition.bytesRead).isLessThan(partition.bytes() / 2);
        assertThat(tags(reopened, 4))
                .as("tags of another scheme are not reused")
                .allMatch(tag -> tag.priority() == tag.offset() % 4);
        assertThat(stored).hasSize(40_000).isEqualTo(tags(reopened, 7));
    }

    @Test
    void aMessageLargerThanAKafkaRecordIsStoredInPieces() {
        append(1, 15 << 20);
        finish();
        assertThat(read(open(partition), 0).length()).isGreaterThan(15 << 20);
    }

    @Test
    void externallyDeletedRecordsAreCountedAndTheRestIsRead() {
        for (int i = 0; i < 3; i++) {
            append(10, 30_000);
            finish();
        }
        partition.trim(3);
        assertThat(log.read(0)).isEqualTo(new PartitionLog.Lost(0, 10));
        KafkaLog reopened = open(partition.copy());
        assertThat(reopened.lostRecords()).isEqualTo(10);
        assertThat(reopened.problem()).contains("deleted externally");
        assertThat(log.lose(0, 10)).isEqualTo(10);
        finish();
        assertThat(live(open(partition))).isEqualTo(live(reopened)).hasSize(20);
    }

    @Test
    void aFormerOwnerReadsNothingEvenFromMemory() {
        append(2, 100);
        finish();
        read(log, 0);

        partition.owned = false;

        assertThatThrownBy(() -> log.read(1)).hasMessageContaining("another instance");
    }

    @Test
    void recordsThatANewOwnerTrimsDuringAReadAreNotReportedAsLost() {
        for (int i = 0; i < 3; i++) {
            append(10, 30_000);
            finish();
        }

        partition.trim(3);
        partition.afterRead = () -> partition.owned = false;

        assertThatThrownBy(() -> log.read(0)).hasMessageContaining("another instance");
    }

    @Test
    void aNewerFormatIsRefused() {
        partition.add(new byte[] {2, 'G', 3}, new byte[0]);
        assertThatThrownBy(() -> open(partition))
                .hasMessageContaining("newer version")
                .hasMessageContaining("format 2");
    }

    @Test
    void readsTagsOfVersion2() throws IOException {
        byte[] stored = HexFormat.of()
                .parseHex(Files.readString(Path.of("src/test/upgrade/kafka-tags-2.hex"))
                        .strip());
        List<MessageTag> tags = new ArrayList<>();

        StoredTags.decode(ByteBuffer.wrap(stored), tags);

        assertThat(tags)
                .containsExactly(new MessageTag(
                        7,
                        300,
                        new MessageTag.KeyHash(1, 2),
                        Long.MAX_VALUE,
                        0,
                        "küche/1",
                        new MessageTag.Times(1_000, 61_000, 120L)));
    }
}
