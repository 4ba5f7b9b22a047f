package dev.mqttdq.store.disk.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import dev.mqttdq.store.record.StoredRecord;
import java.io.File;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A log whose payloads follow from their offsets. The test's thread does the work of its partition. */
final class ReadingsLog implements AutoCloseable {

    /** Half of it is hexadecimal noise, so it compresses to about a third. */
    static final LongFunction<byte[]> JSON = offset -> "{\"number\":%d,\"value\":\"%s\",\"unit\":\"%s\"}"
            .formatted(offset, HexFormat.of().formatHex(noise(offset, 64)), ".".repeat(80))
            .getBytes(UTF_8);

    final PartitionLog log;
    final AtomicInteger wakeUps = new AtomicInteger();

    private final Path directory;
    private final LongFunction<byte[]> payloads;

    ReadingsLog(LogStore logs, Path directory, PartitionSettings settings, LongFunction<byte[]> payloads) {
        this.directory = directory;
        this.payloads = payloads;
        log = retrying(() -> logs.open(DiskLogStore.id(directory), settings, task -> wakeUps.incrementAndGet()));
    }

    static byte[] noise(long seed, int bytes) {
        byte[] noise = new byte[bytes];
        new Random(seed).nextBytes(noise);
        return noise;
    }

    /** As a partition does; an unreadable page is skipped only after some attempts. */
    private static <T> T retrying(Supplier<T> action) {
        for (int attempt = 1; ; attempt++) {
            try {
                return action.get();
            } catch (StorageException e) {
                if (attempt == 2 * UnreadablePages.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    void append(int count) {
        log.append(LongStream.range(log.endOffset(), log.endOffset() + count)
                        .mapToObj(offset -> new Append(
                                QueueFixture.message(payloads.apply(offset)),
                                null,
                                AppendListener.of(new CompletableFuture<>())))
                        .toList())
                .join();
    }

    /** Appends batches of this size until the given number of segments are sealed. */
    void fill(int segments, int batch) {
        while (files(".seg").size() <= segments) {
            append(batch);
        }
        log.checkpoint().join();
    }

    void settle(long from, long to) {
        settleWithoutCheckpoint(from, to);
        log.checkpoint().join();
    }

    void settleWithoutCheckpoint(long from, long to) {
        read(from, to, record -> log.settle(record.offset(), record.size()));
    }

    void step() {
        assertThat(log.isReclaimDue()).isTrue();
        log.reclaim(this::read);
    }

    /** Returns the number of steps. */
    int reclaimAll() {
        int steps = 0;
        for (; log.isReclaimDue(); steps++) {
            step();
        }
        return steps;
    }

    void stepUntilTheNewFileExists() {
        while (files(".rewriting").isEmpty()) {
            step();
        }
    }

    private void read(long from, long to, Consumer<StoredRecord> reader) {
        long offset = log.settled().next(from);
        while (offset < to) {
            PartitionLog.Read read = log.read(offset);
            if (read instanceof PartitionLog.Intact intact) {
                reader.accept(intact.record());
                offset++;
            } else if (read instanceof PartitionLog.Lost lost && lost.from() < lost.to()) {
                log.lose(lost.from(), lost.to());
            }
            offset = log.settled().next(offset);
        }
    }

    /** Checks the payload of each unsettled record, and returns their number. */
    int verify() {
        return retrying(() -> {
            AtomicInteger count = new AtomicInteger();
            read(0, log.endOffset(), record -> {
                assertThat(record.decode().message().payload()).isEqualTo(payloads.apply(record.offset()));
                count.incrementAndGet();
            });
            return count.get();
        });
    }

    /** Sorted by name. */
    List<Path> files(String suffix) {
        return Stream.of(directory.toFile().listFiles())
                .filter(file -> file.getName().endsWith(suffix))
                .map(File::toPath)
                .sorted()
                .toList();
    }

    long firstOffsetOfSegment(int index) {
        return Long.parseLong(files(".seg").get(index).getFileName().toString().substring(0, 19));
    }

    List<Path> rewrittenSegments() {
        return files(".seg").stream()
                .filter(file -> file.getFileName().toString().contains("-"))
                .toList();
    }

    @Override
    public void close() {
        log.close();
    }
}
