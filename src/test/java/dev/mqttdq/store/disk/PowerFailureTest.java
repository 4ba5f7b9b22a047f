package dev.mqttdq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionLog;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StoredRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A log keeps what it has acknowledged through any sequence of kills and power failures, also in the middle of its recovery. */
class PowerFailureTest {

    private static final int RUNS_PER_SEED = 12;

    /** The payloads of the acknowledged, unsettled records, by offset. */
    private final TreeMap<Long, byte[]> owed = new TreeMap<>();

    private final Set<Long> acknowledged = new HashSet<>();
    private boolean alive;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Math.max(40, Long.getLong("simulation.seeds", 0) / 10));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void acknowledgedRecordsSurvive(long seed, @TempDir Path directory) throws IOException {
        assumeTrue(
                directory.getFileSystem().supportedFileAttributeViews().contains("unix"),
                "the simulated disk needs a Unix file system");
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        SimulatedDisk disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        PartitionSettings settings = new PartitionSettings(
                128 << 10,
                Long.MAX_VALUE,
                true,
                random.nextBoolean() ? PartitionSettings.Use.BRIDGE : PartitionSettings.Use.QUEUE,
                QueueLimits.NONE);
        for (int run = 0; run < RUNS_PER_SEED; run++) {
            alive = true;
            boolean power = random.nextBoolean();
            disk.beforeSync(1 + random.nextInt(random.nextBoolean() ? 10 : 60), () -> {
                alive = false;
                if (power) {
                    disk.failPower();
                } else {
                    disk.endProcess();
                }
            });
            PartitionLog log =
                    disk.logs(InstantSource.system()).open(DiskLogStore.id(data.resolve("0")), settings, Runnable::run);
            if (alive) {
                verify(log, run);
            }
            while (alive) {
                step(log, random);
            }
            log.close();
            disk.reboot();
        }
    }

    private void verify(PartitionLog log, int run) {
        assertThat(log.lostRecords()).as("records reported lost in run %d", run).isZero();
        for (Map.Entry<Long, byte[]> expected : owed.entrySet()) {
            long offset = expected.getKey();
            assertThat(offset < log.endOffset() && !log.settled().contains(offset))
                    .as("run %d has record %d", run, offset)
                    .isTrue();
            StoredRecord record = read(log, offset);
            int end = record.from() + record.length();
            assertThat(Arrays.copyOfRange(record.bytes(), end - expected.getValue().length, end))
                    .isEqualTo(expected.getValue());
        }
        for (long offset = log.settled().next(0);
                offset < log.endOffset();
                offset = log.settled().next(offset + 1)) {
            // A torn write can leave an index entry without its record, which nobody was told is stored.
            if (readAfterRepair(log, offset) instanceof PartitionLog.Lost) {
                assertThat(acknowledged)
                        .as("run %d lost record %d", run, offset)
                        .doesNotContain(offset);
                log.lose(offset, offset + 1);
                log.checkpoint().join();
            }
        }
    }

    private static PartitionLog.Read readAfterRepair(PartitionLog log, long offset) {
        PartitionLog.Read read = log.read(offset);
        return read instanceof PartitionLog.Lost lost && lost.from() == lost.to() ? log.read(offset) : read;
    }

    private static StoredRecord read(PartitionLog log, long offset) {
        PartitionLog.Read read = readAfterRepair(log, offset);
        assertThat(read).as("record %d", offset).isInstanceOf(PartitionLog.Intact.class);
        return ((PartitionLog.Intact) read).record();
    }

    private void step(PartitionLog log, Random random) {
        int action = random.nextInt(10);
        if (action < 7) {
            append(log, random);
        } else if (action == 7) {
            // Leaves a few records of many segments, so that compaction has work.
            for (long offset = log.settled().next(0);
                    offset < log.endOffset();
                    offset = log.settled().next(offset + 1)) {
                if (random.nextInt(10) > 0) {
                    owed.remove(offset);
                    log.settle(offset, read(log, offset).size());
                }
            }
        } else if (action == 8) {
            log.checkpoint().join();
        } else if (log.isReclaimDue()) {
            log.reclaim((from, to, reader) -> {
                for (long offset = log.settled().next(from);
                        offset < to;
                        offset = log.settled().next(offset + 1)) {
                    reader.accept(read(log, offset));
                }
            });
        }
    }

    private void append(PartitionLog log, Random random) {
        int maxBytes = random.nextInt(3) == 0 ? 12_000 : 400;
        List<Append> batch = new ArrayList<>();
        for (int i = random.nextInt(6); i >= 0; i--) {
            byte[] payload = new byte[8 + random.nextInt(maxBytes)];
            random.nextBytes(payload);
            batch.add(new Append(
                    new BridgeMessage("t", payload, Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                    null,
                    AppendListener.of(new CompletableFuture<>())));
        }
        long first = log.endOffset();
        log.append(batch).join();
        for (int i = 0; alive && i < batch.size(); i++) {
            acknowledged.add(first + i);
            owed.put(first + i, batch.get(i).message().payload());
        }
    }
}
