package dev.mqttdq.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A partition with blocking calls in place of listeners. */
public final class QueueFixture implements AutoCloseable {

    static final PartitionId ID = new PartitionId("b", 0);
    public static final long MEGABYTE = 1024 * 1024;
    public static final PartitionSettings SETTINGS = new PartitionSettings(100 * MEGABYTE, 1024 * MEGABYTE, true);

    private static final long PATIENCE_SECONDS = 60;

    public final QueueCounters counters;
    public final PartitionQueue queue;

    private QueueFixture(PartitionQueue queue, QueueCounters counters) {
        this.queue = queue;
        this.counters = counters;
    }

    public static QueueFixture open(Path directory) {
        return open(directory, SETTINGS);
    }

    public static QueueFixture open(Path directory, PartitionSettings settings) {
        return open(
                directory,
                settings,
                new PartitionQueues(
                        new DiskLogStore(InstantSource.system()), InstantSource.system(), System::nanoTime));
    }

    public static QueueFixture open(Path directory, PartitionSettings settings, PartitionQueues queues) {
        QueueCounters counters = new QueueCounters();
        return new QueueFixture(
                StoreFutures.await(queues.begin(DiskLogStore.id(directory), ID, settings, counters)), counters);
    }

    public static ApplicationMessage message(String payload) {
        return message(payload.getBytes(UTF_8));
    }

    public static ApplicationMessage message(byte[] payload) {
        return new ApplicationMessage(
                "a/b", payload, Qos.AT_LEAST_ONCE, false, 1_700_000_000_000L, MessageProperties.NONE);
    }

    public static String text(StoredMessage stored) {
        return new String(stored.message().payload(), UTF_8);
    }

    /** Appends and waits until all are stored. */
    public void append(String... payloads) {
        List<CompletableFuture<Void>> stored = new ArrayList<>();
        for (String payload : payloads) {
            stored.add(appendAsync(message(payload)));
        }
        stored.forEach(QueueFixture::await);
    }

    public void append(ApplicationMessage message) {
        await(appendAsync(message));
    }

    /** Appends a message that bears a key and waits until it is stored. */
    public void appendKeyed(String key, String payload) {
        await(appendAsync(message(payload), key));
    }

    public CompletableFuture<Void> appendAsync(ApplicationMessage message) {
        return appendAsync(message, null);
    }

    public CompletableFuture<Void> appendAsync(ApplicationMessage message, @Nullable String key) {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        queue.append(message, key, AppendListener.of(stored));
        return stored;
    }

    public CompletableFuture<List<StoredMessage>> pollAsync(int maxMessages, long maxBytes) {
        CompletableFuture<List<StoredMessage>> batch = new CompletableFuture<>();
        queue.poll(maxMessages, maxBytes, batch::complete);
        return batch;
    }

    public List<StoredMessage> poll(int maxMessages) {
        return await(pollAsync(maxMessages, Long.MAX_VALUE));
    }

    /** Polls until so many have come. */
    public List<StoredMessage> take(int count) {
        List<StoredMessage> taken = new ArrayList<>();
        while (taken.size() < count) {
            taken.addAll(poll(count - taken.size()));
        }
        return taken;
    }

    public List<StoredMessage> fetch(long offset) {
        CompletableFuture<List<StoredMessage>> fetched = new CompletableFuture<>();
        queue.fetch(offset, fetched::complete);
        return await(fetched);
    }

    /** Takes all that is due now, in order. */
    public List<StoredMessage> takeAll() {
        PartitionSnapshot snapshot = settledSnapshot();
        return take((int) (snapshot.messages() - snapshot.inflight()));
    }

    /** The state once all that was asked before is done and all that ended is recorded. */
    public PartitionSnapshot settledSnapshot() {
        // The second is answered when the step that answered the first is completed.
        fetch(Long.MAX_VALUE);
        fetch(Long.MAX_VALUE);
        return Awaitility.await()
                .pollInterval(Duration.ofMillis(2))
                .until(queue::snapshot, snapshot -> snapshot.messages() == snapshot.buffered() + snapshot.dispatched());
    }

    /**
     * Does something while the partition stands still, so that none of its files change. What is asked of it meanwhile,
     * it hears all at once, before it stores, drops or records anything.
     */
    public void whileItStandsStill(Runnable action) {
        CompletableFuture<Void> still = new CompletableFuture<>();
        CompletableFuture<Void> over = new CompletableFuture<>();
        queue.fetch(Long.MAX_VALUE, none -> {
            still.complete(null);
            await(over);
        });
        try {
            await(still);
            action.run();
        } finally {
            over.complete(null);
        }
    }

    public void publish(List<StoredMessage> batch) {
        batch.forEach(stored -> queue.settle(stored.offset(), Settlement.PUBLISHED));
    }

    @Override
    public void close() {
        queue.close();
    }

    public static <T> T await(CompletableFuture<T> future) {
        return future.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
    }

    /** A directory as a crash would leave it just now; for while its partition stands still, or on its thread. */
    public static void copy(Path from, Path to) {
        try (Stream<Path> files = Files.list(from)) {
            Files.createDirectory(to);
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
