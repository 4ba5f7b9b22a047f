package dev.mqttdq.store.partition;

import static dev.mqttdq.store.QueueFixture.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.util.FileSystemUtils;

/** Random sequences of requests, restarts and crashes, each held against a map in memory. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
@Tag("ci")
class QueueModelTest {

    private static final int STEPS = 60;
    private static final PartitionSettings SETTINGS = new PartitionSettings(150_000, 1_000_000_000, false);

    @TempDir
    Path base;

    static Stream<Long> seeds() {
        return Stream.iterate(1L, seed -> seed + 1).limit(Long.getLong("store.model.seeds", 25));
    }

    /** What the queue should hold. */
    private static final class Model {
        final TreeMap<Long, String> unsettled = new TreeMap<>();
        final TreeMap<Long, String> dispatched = new TreeMap<>();
        long next;
        long published;

        List<String> due() {
            TreeMap<Long, String> due = new TreeMap<>(unsettled);
            due.keySet().removeAll(dispatched.keySet());
            return List.copyOf(due.values());
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void behavesLikeAMapInMemory(long seed) throws IOException {
        Random random = new Random(seed);
        Model model = new Model();
        Path directory = Files.createDirectories(base.resolve("bridge/0"));
        QueueFixture queue = QueueFixture.open(directory, SETTINGS);
        try {
            for (int step = 0; step < STEPS; step++) {
                switch (random.nextInt(10)) {
                    case 0, 1, 2 -> append(queue, model, random);
                    case 3, 4, 5 -> handOut(queue, model, random);
                    case 6, 7 -> settle(queue, model, random);
                    case 8 -> {
                        queue.queue.rewind();
                        model.dispatched.clear();
                    }
                    default -> {
                        if (random.nextBoolean()) {
                            queue.close();
                        } else {
                            directory = crash(queue, model, directory);
                        }
                        model.dispatched.clear();
                        model.published = 0;
                        queue = QueueFixture.open(directory, SETTINGS);
                    }
                }
                holdAgainst(queue, model);
            }
        } finally {
            queue.close();
        }
    }

    private static void append(QueueFixture queue, Model model, Random random) {
        List<CompletableFuture<Void>> stored = new ArrayList<>();
        int count = 1 + random.nextInt(40);
        for (int i = 0; i < count; i++) {
            String text = "message " + model.next;
            stored.add(queue.appendAsync(message(Arrays.copyOf(text.getBytes(UTF_8), 16 + random.nextInt(3000)))));
            model.unsettled.put(model.next++, text);
        }
        stored.forEach(QueueFixture::await);
    }

    private static void handOut(QueueFixture queue, Model model, Random random) {
        List<String> due = model.due();
        if (due.isEmpty()) {
            return;
        }
        List<StoredMessage> batch = queue.poll(1 + random.nextInt(30));
        assertThat(batch)
                .isNotEmpty()
                .extracting(m -> QueueFixture.text(m).trim())
                .isEqualTo(due.subList(0, batch.size()));
        batch.forEach(m -> model.dispatched.put(m.offset(), QueueFixture.text(m).trim()));
    }

    private static void settle(QueueFixture queue, Model model, Random random) {
        for (long offset : List.copyOf(model.dispatched.keySet())) {
            if (random.nextInt(3) > 0) {
                queue.queue.settle(offset, Settlement.PUBLISHED);
                model.dispatched.remove(offset);
                model.unsettled.remove(offset);
                model.published++;
            }
        }
    }

    /** The state that a crash would leave once all that ended is recorded: a copy of the files of an open queue. */
    private Path crash(QueueFixture queue, Model model, Path directory) {
        awaitRecorded(queue, model);
        Path bridge = Objects.requireNonNull(directory.getParent());
        Path copy = Path.of(bridge + "+");
        queue.whileItStandsStill(() -> assertThatCode(() -> FileSystemUtils.copyRecursively(bridge, copy))
                .doesNotThrowAnyException());
        queue.close();
        return copy.resolve("0");
    }

    private static void holdAgainst(QueueFixture queue, Model model) {
        awaitRecorded(queue, model);
        PartitionSnapshot snapshot = queue.queue.snapshot();
        assertThat(snapshot.dispatched()).isEqualTo(model.dispatched.size());
        assertThat(snapshot.problem()).isNull();
        assertThat(queue.counters.drop()).isZero();
        assertThat(queue.counters.enqueue() - queue.counters.dequeue()).isEqualTo(model.unsettled.size());
    }

    private static void awaitRecorded(QueueFixture queue, Model model) {
        await().pollInterval(Duration.ofMillis(2)).until(() -> {
            PartitionSnapshot snapshot = queue.queue.snapshot();
            return snapshot.buffered() + snapshot.dispatched() == model.unsettled.size()
                    && snapshot.dispatched() == model.dispatched.size()
                    && queue.counters.publish() == model.published;
        });
    }
}
