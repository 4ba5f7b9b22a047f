package dev.mqttdq.store.disk.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.log.SimulatedDisk.Overwrite;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.record.StoredRecord;
import dev.mqttdq.testkit.InMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A log keeps what it has acknowledged through any sequence of kills and power failures, also in the middle of its
 * recovery.
 */
class PowerFailureTest {

    private static final int RUNS_PER_SEED = 12;

    /** For each partition, the payloads of the acknowledged, unsettled records by offset. */
    private final List<TreeMap<Long, byte[]>> owed = new ArrayList<>();

    private boolean alive;

    /** Nothing is settled during an outage, so that compression has work. */
    private boolean outage;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("power-failure.seeds", 10));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void acknowledgedRecordsSurvive(long seed, @TempDir(factory = InMemory.class) Path directory) throws IOException {
        SimulatedDisk.assumeSupported();
        Random random = new Random(new Random(seed).nextLong());
        Path data = Files.createDirectory(directory.resolve("data"));
        SimulatedDisk disk = new SimulatedDisk(data, Files.createDirectory(directory.resolve("links")), random);
        PartitionSettings settings = new PartitionSettings(
                128 << 10,
                Long.MAX_VALUE,
                true,
                random.nextBoolean() ? PartitionSettings.Use.BRIDGE : PartitionSettings.Use.QUEUE,
                QueueLimits.NONE);
        Overwrite overwrite = List.of(Overwrite.values()).get((int) (seed % 3));
        disk.setOverwrite(overwrite);
        for (int i = random.nextInt(3); i >= 0; i--) {
            owed.add(new TreeMap<>());
        }
        // Only numbered partitions share a journal.
        String prefix = seed % 4 == 0 ? "own-" : "";
        for (int run = 0; run < RUNS_PER_SEED; run++) {
            alive = true;
            outage = random.nextInt(3) == 0;
            boolean power = random.nextBoolean();
            disk.beforeSync(1 + random.nextInt(owed.size() * (random.nextBoolean() ? 15 : 70)), () -> {
                alive = false;
                if (power) {
                    disk.failPower();
                } else {
                    disk.endProcess();
                }
            });
            LogStore store = disk.logs(InstantSource.system());
            PartitionSettings present = settings.committingEvery(Duration.ofSeconds(random.nextInt(2)))
                    .compressing(random.nextInt(4) > 0);
            disk.leaveOnlyReserve(random.nextInt(3) == 0);
            List<PartitionLog> logs = new ArrayList<>();
            for (int i = 0; i < owed.size() && alive; i++) {
                LogId id = DiskLogStore.id(data.resolve(prefix + i));
                PartitionLog log = retrying(() -> store.open(id, present, Runnable::run));
                logs.add(log);
                verify(log, owed.get(i), run, overwrite);
            }
            disk.leaveOnlyReserve(false);
            while (alive) {
                int i = random.nextInt(logs.size());
                step(logs.get(i), owed.get(i), random);
            }
            logs.forEach(PartitionLog::close);
            disk.reboot();
        }
    }

    /** As a partition does; an unreadable page is skipped only after some attempts. */
    private static <T> T retrying(Supplier<T> action) {
        for (int attempt = 1; ; attempt++) {
            try {
                return action.get();
            } catch (StorageException e) {
                if (attempt == 5 * UnreadablePages.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void verify(PartitionLog log, Map<Long, byte[]> payloads, int run, Overwrite overwrite) {
        payloads.forEach((offset, payload) -> {
            assertThat(offset < log.endOffset() && !log.settled().contains(offset))
                    .as("run %d has record %d", run, offset)
                    .isTrue();
            StoredRecord record = read(log, offset);
            int end = record.from() + record.length();
            assertThat(Arrays.copyOfRange(record.bytes(), end - payload.length, end))
                    .isEqualTo(payload);
        });
        // The remains of a torn write must not look like a loss either.
        for (long offset = log.settled().next(0);
                offset < log.endOffset();
                offset = log.settled().next(offset + 1)) {
            read(log, offset);
        }
        assertThat(log.lostRecords()).as("records reported lost in run %d", run).isZero();
        if (overwrite != Overwrite.UNREADABLE) {
            assertThat(log.problem()).as("the problem in run %d", run).isNull();
        }
    }

    private static PartitionLog.Read readAfterRepair(PartitionLog log, long offset) {
        PartitionLog.Read read = log.read(offset);
        return read instanceof PartitionLog.Lost lost && lost.from() == lost.to() ? log.read(offset) : read;
    }

    private static StoredRecord read(PartitionLog log, long offset) {
        PartitionLog.Read read = retrying(() -> readAfterRepair(log, offset));
        assertThat(read).as("record %d", offset).isInstanceOf(PartitionLog.Intact.class);
        return ((PartitionLog.Intact) read).record();
    }

    private void step(PartitionLog log, Map<Long, byte[]> payloads, Random random) {
        int action = random.nextInt(10);
        if (action < 7) {
            append(log, payloads, random);
        } else if (action == 7) {
            if (outage) {
                return;
            }
            // Mostly leaves a few records of many segments, so that compaction has work.
            boolean all = random.nextInt(4) == 0;
            for (long offset = log.settled().next(0);
                    offset < log.endOffset();
                    offset = log.settled().next(offset + 1)) {
                if (all || random.nextInt(10) > 0) {
                    payloads.remove(offset);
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

    private void append(PartitionLog log, Map<Long, byte[]> payloads, Random random) {
        int maxBytes = random.nextInt(3) == 0 ? 12_000 : 400;
        List<Append> batch = new ArrayList<>();
        for (int i = random.nextInt(6); i >= 0; i--) {
            byte[] payload = new byte[8 + random.nextInt(maxBytes)];
            random.nextBytes(payload);
            // Most segments are then worth compressing, and some of their blocks are not.
            Arrays.fill(payload, random.nextInt(3) == 0 ? payload.length : 8, payload.length, (byte) 0);
            batch.add(new Append(
                    new ApplicationMessage("t", payload, Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                    null,
                    AppendListener.of(new CompletableFuture<>())));
        }
        long first = log.endOffset();
        log.append(batch).join();
        for (int i = 0; alive && i < batch.size(); i++) {
            payloads.put(first + i, batch.get(i).message().payload());
        }
    }
}
