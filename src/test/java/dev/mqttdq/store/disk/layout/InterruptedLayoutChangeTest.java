package dev.mqttdq.store.disk.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Renames and changes of {@code buffer_pool_size} keep every message and its order, wherever a crash interrupts them.
 */
@Tag("slow")
@Tag("ci")
class InterruptedLayoutChangeTest {

    private static final int CHANGES = 4;

    @SuppressWarnings("NullAway.Init") // It depends on the seed.
    private SimulatedDisk disk;

    private boolean alive;

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Integer.getInteger("power-failure.seeds", 40));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void eachGenerationIsFoundInOrder(int seed, @TempDir Path directory) throws IOException {
        SimulatedDisk.assumeSupported();
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        String name = "first";
        BridgeLogs.Layout layout = null;
        for (int change = 1; change <= CHANGES; change++) {
            String former = name;
            name = random.nextBoolean() ? name : "renamed" + change;
            LogId root = DiskLogStore.id(data.resolve("bridges").resolve(name));
            do {
                crashAtSomeFsync(random);
                layout = open(root, name, former, change);
                if (!alive) {
                    disk.reboot();
                }
            } while (!alive);
            disk.beforeSync(0, () -> {});
            // The number of records tells the generations apart.
            append(layout.current().get(0), change);
        }

        Objects.requireNonNull(layout);
        List<LogId> oldestFirst = Stream.concat(layout.earlier().stream(), Stream.of(layout.current()))
                .flatMap(List::stream)
                .toList();
        assertThat(oldestFirst.stream().map(this::records).filter(count -> count > 0))
                .containsExactly(1L, 2L, 3L, 4L);
    }

    /** The bridge may be enabled again before an interrupted attempt is repeated. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aQueueThatIsSetAsideIsFoundOnceAndRecovered(int seed, @TempDir(factory = InMemory.class) Path directory)
            throws IOException {
        SimulatedDisk.assumeSupported();
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        LogId root = DiskLogStore.id(data.resolve("bridges").resolve("up"));
        BridgeLogs.Layout layout = open(root, "up", "up", 2);
        append(layout.current().get(1), 3);
        append(layout.deadLetters(), 2);

        for (int attempt = 0; recordsOf(root) > 0; attempt++) {
            crashAtSomeFsync(random, 7);
            disk.bridgeLogs().setAside(root, OrphanQueue.nameOfDisabled("up", Instant.ofEpochSecond(attempt)));
            if (alive) {
                disk.failPower();
            }
            disk.reboot();
            if (random.nextBoolean()) {
                open(root, "up", "up", 2);
            }
        }

        List<OrphanQueue> orphans = disk.bridgeLogs().orphans(List.of(root));
        assertThat(orphans).hasSize(1);
        assertThat(recordsOf(orphans.get(0).directory())).isEqualTo(5);
        String name = random.nextBoolean() ? "up" : "other";
        LogId target = DiskLogStore.id(data.resolve("bridges").resolve(name));
        do {
            crashAtSomeFsync(random);
            open(target, name, orphans.get(0).bridge(), 2);
            if (!alive) {
                disk.reboot();
            }
        } while (!alive);
        disk.beforeSync(0, () -> {});
        // A power failure can undo the rename of a process that was killed before its fsync.
        assertThat(Stream.of(root, target).distinct().mapToLong(this::recordsOf).sum())
                .isEqualTo(5);
        assertThat(disk.bridgeLogs().orphans(List.of(root, target))).allMatch(left -> recordsOf(left.directory()) == 0);
    }

    private long recordsOf(LogId root) {
        BridgeLogs logs = disk.bridgeLogs();
        if (!logs.holdsQueue(root)) {
            return 0;
        }
        return logs.layout(root).all().stream()
                .filter(id -> Files.exists(DiskLogStore.directory(id)))
                .mapToLong(this::records)
                .sum();
    }

    private void crashAtSomeFsync(Random random) {
        crashAtSomeFsync(random, 16);
    }

    private void crashAtSomeFsync(Random random, int among) {
        alive = true;
        disk.beforeSync(1 + random.nextInt(among), () -> {
            alive = false;
            if (random.nextBoolean()) {
                disk.failPower();
            } else {
                disk.endProcess();
            }
        });
    }

    /** As a bridge does when it starts. */
    private BridgeLogs.Layout open(LogId root, String name, String former, int partitions) {
        BridgeLogs logs = disk.bridgeLogs();
        logs.register(root, name);
        if (!former.equals(name)) {
            logs.find(former).ifPresent(backlog -> logs.adopt(root, backlog));
        }
        return logs.prepare(root, partitions);
    }

    private void append(LogId id, int records) {
        PartitionLog log = log(id);
        for (int i = 0; i < records; i++) {
            log.append(List.of(new Append(
                            new ApplicationMessage(
                                    "t", new byte[1], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                            null,
                            AppendListener.of(new CompletableFuture<>()))))
                    .join();
        }
        log.close();
    }

    private long records(LogId id) {
        PartitionLog log = log(id);
        long records = log.endOffset();
        log.close();
        return records;
    }

    private PartitionLog log(LogId id) {
        return disk.logs(InstantSource.system()).open(id, PartitionSettings.UNLIMITED, Runnable::run);
    }
}
