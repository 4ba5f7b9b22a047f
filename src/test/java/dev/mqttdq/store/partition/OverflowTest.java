package dev.mqttdq.store.partition;

import static dev.mqttdq.store.QueueFixture.MEGABYTE;
import static dev.mqttdq.store.QueueFixture.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.disk.log.DiskLogStore;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class OverflowTest {

    private static final long LIMIT = 2 * MEGABYTE;
    private static final PartitionSettings SMALL = new PartitionSettings(MEGABYTE, LIMIT, false);
    /** A partition of this limit makes segments of an eighth of it. */
    private static final long SEGMENT = LIMIT / 8;
    /** The record of what has ended, and the chunk that MVStore rounds up. */
    private static final long SMALL_CONSTANT = 128 * 1024;

    /** Messages of one kilobyte, the number first. */
    private static final int PAYLOAD = 1024;

    @TempDir
    Path directory;

    @Test
    void aPartitionThatWaitsWhenFullDropsNothing() {
        try (QueueFixture queue = QueueFixture.open(directory, SMALL.waitingWhenFull(true))) {
            List<CompletableFuture<Void>> appends = Stream.generate(() -> QueueFixture.message(new byte[100_000]))
                    .limit(30)
                    .map(queue::appendAsync)
                    .toList();
            Awaitility.await()
                    .until(() ->
                            PartitionSettings.FULL.equals(queue.queue.snapshot().problem()));
            assertThat(queue.queue.snapshot().messages()).isBetween(15L, 22L);
            assertThat(appends.get(29)).isNotDone();

            queue.publish(queue.take(15));

            QueueFixture.await(appends.get(29));
            assertThat(queue.takeAll()).hasSize(15);
            assertThat(queue.counters.drop(DropReason.OVERFLOW)).isZero();
            assertThat(queue.settledSnapshot().problem()).isNull();
        }
    }

    @Test
    void keepsTheNewestAndCountsTheOthersOneByOne() {
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            appendNumbered(queue, 0, 10_000);

            long kept = queue.settledSnapshot().buffered();
            assertThat(queue.counters.drop(DropReason.OVERFLOW)).isEqualTo(10_000 - kept);
            assertThat(kept * PAYLOAD).isGreaterThan(LIMIT * 2 / 3);
            assertThat(numbers(queue.take((int) kept)))
                    .isEqualTo(LongStream.range(10_000 - kept, 10_000).boxed().toList());
        }
    }

    @Test
    void staysWithinItsLimitOnDiskAndASegment() {
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            for (int sent = 0; sent < 10_000; sent += 500) {
                appendNumbered(queue, sent, sent + 500);

                // A group, of a quarter of a segment at most, is stored before others are dropped for it.
                assertThat(queue.queue.snapshot().bytesOnDisk())
                        .isLessThan(LIMIT + SEGMENT + SEGMENT / 4 + SMALL_CONSTANT);
                assertThat(queue.settledSnapshot().bytesOnDisk()).isLessThan(LIMIT + SEGMENT + SMALL_CONSTANT);
            }
        }
    }

    @Test
    void dropsNoDispatchedMessage() {
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            appendNumbered(queue, 0, 100);
            List<StoredMessage> batch = queue.take(32);

            appendNumbered(queue, 100, 6_000);
            PartitionSnapshot snapshot = queue.settledSnapshot();
            assertThat(snapshot.dispatched()).isEqualTo(32);
            assertThat(queue.counters.drop()).isEqualTo(6_000 - 32 - snapshot.buffered());

            queue.queue.rewind();
            assertThat(numbers(queue.take(33))).startsWith(0L, 1L, 2L).contains(6_000 - snapshot.buffered());
            queue.publish(batch);
            await().untilAsserted(() -> assertThat(queue.counters.publish()).isEqualTo(32));
        }
    }

    @Test
    void countsTheSameAcrossARestart() {
        long kept;
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            appendNumbered(queue, 0, 6_000);
            kept = queue.settledSnapshot().buffered();
        }
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            assertThat(queue.queue.snapshot().buffered()).isEqualTo(kept);
            assertThat(queue.counters.enqueue()).isEqualTo(kept);

            appendNumbered(queue, 6_000, 7_000);
            long keptNow = queue.settledSnapshot().buffered();
            assertThat(queue.counters.drop()).isEqualTo(kept + 1_000 - keptNow);
            assertThat(numbers(queue.take((int) keptNow)))
                    .isEqualTo(LongStream.range(7_000 - keptNow, 7_000).boxed().toList());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reopeningAFullPartitionDropsNothing(boolean syncAlways) {
        PartitionSettings settings = new PartitionSettings(MEGABYTE, MEGABYTE, syncAlways);
        for (int round = 0; round < 4; round++) {
            long kept;
            try (QueueFixture queue = QueueFixture.open(directory, settings)) {
                appendNumbered(queue, 0, 1_200);
                for (int single = 0; single <= round; single++) {
                    appendNumbered(queue, single, single + 1);
                }
                kept = queue.settledSnapshot().buffered();
            }
            try (QueueFixture queue = QueueFixture.open(directory, settings)) {
                queue.take(1);
                assertThat(queue.settledSnapshot().messages()).isEqualTo(kept);
            }
        }
    }

    @Test
    void keepsTheNewestEvenWhereItAloneIsLargerThanTheLimit() {
        PartitionSettings tiny = new PartitionSettings(1000, 1000, false);
        try (QueueFixture queue = QueueFixture.open(directory, tiny)) {
            appendNumbered(queue, 0, 20);

            assertThat(numbers(queue.take(1))).containsExactly(19L);
        }
    }

    @Test
    void obeysALowerLimitWithoutAnAppend() {
        try (QueueFixture queue = QueueFixture.open(directory)) {
            appendNumbered(queue, 0, 10_000);

            queue.queue.reconfigure(SMALL);

            await().until(() -> queue.queue.snapshot().diskShare() <= LIMIT);
            assertThat(queue.settledSnapshot().liveBytes()).isGreaterThan(LIMIT * 2 / 3);
        }
    }

    @Test
    void obeysALowerLimitAtTheStart() {
        try (QueueFixture queue = QueueFixture.open(directory)) {
            appendNumbered(queue, 0, 10_000);
        }
        try (QueueFixture queue = QueueFixture.open(directory, SMALL)) {
            await().until(() -> queue.queue.snapshot().diskShare() <= LIMIT);
        }
    }

    @Test
    void storesBetweenTheStepsOfALargeCut() {
        try (QueueFixture queue = QueueFixture.open(directory)) {
            appendNumbered(queue, 0, 20_000);
            CompletableFuture<Long> leftAtSecondAppend = new CompletableFuture<>();

            queue.whileItStandsStill(() -> {
                queue.queue.reconfigure(SMALL);
                queue.appendAsync(numbered(20_000))
                        .thenCompose(first -> queue.appendAsync(numbered(20_001)))
                        .thenRun(() -> leftAtSecondAppend.complete(
                                queue.queue.snapshot().messages()));
            });

            assertThat(QueueFixture.await(leftAtSecondAppend)).isGreaterThan(10_000);
        }
    }

    @Test
    void warnsOnceWithTheNumber(CapturedOutput output) {
        PartitionQueues inNoTime =
                new PartitionQueues(new DiskLogStore(InstantSource.system()), InstantSource.system(), () -> 0);
        try (QueueFixture queue = QueueFixture.open(directory, SMALL, inNoTime)) {
            appendNumbered(queue, 0, 6_000);
        }

        assertThat(output.getOut().lines().filter(line -> line.contains("mqtt_dq_buffer_overflow")))
                .singleElement()
                .asString()
                .containsPattern("bridge=b partition=0 dropped=[1-9]");
    }

    private static void appendNumbered(QueueFixture queue, long from, long to) {
        List<CompletableFuture<Void>> stored = new ArrayList<>();
        for (long number = from; number < to; number++) {
            stored.add(queue.appendAsync(numbered(number)));
        }
        stored.forEach(QueueFixture::await);
    }

    private static ApplicationMessage numbered(long number) {
        return message(Arrays.copyOf((number + " ").getBytes(UTF_8), PAYLOAD));
    }

    private static List<Long> numbers(List<StoredMessage> batch) {
        return batch.stream()
                .map(QueueFixture::text)
                .map(text -> Long.parseLong(text.substring(0, text.indexOf(' '))))
                .toList();
    }
}
