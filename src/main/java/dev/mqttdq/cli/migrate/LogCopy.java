package dev.mqttdq.cli.migrate;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.partition.PartitionQueues;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Copies the messages that are still queued in one partition to another. Neither side removes any during a migration,
 * so the number of messages in the target tells where an interrupted copy resumes.
 */
final class LogCopy {
    private static final int BATCH_MESSAGES = 4_000;
    private static final long BATCH_BYTES = 1 << 20;
    private static final int BATCHES_PER_REPORT = 10;
    private static final long WRITE_TIMEOUT_SECONDS = 60;

    private LogCopy() {}

    /**
     * Returns the number of messages in the target.
     *
     * @param clock the clock that stamped the source's messages
     * @param keys maps the key of each message
     */
    static long copy(
            PartitionQueue source,
            PartitionQueue target,
            MessageClock clock,
            UnaryOperator<@Nullable String> keys,
            Consumer<String> progress) {
        long copiedBefore = target.snapshot().messages();
        long seen = 0;
        long next = 0;
        for (int batches = 1; ; batches++) {
            List<StoredMessage> batch = StoredMessages.answer(source.browse(next, BATCH_MESSAGES, BATCH_BYTES));
            if (batch.isEmpty()) {
                break;
            }
            append(batch.stream().skip(Math.max(0, copiedBefore - seen)).toList(), target, clock, keys);
            seen += batch.size();
            next = batch.get(batch.size() - 1).offset() + 1;
            if (batches % BATCHES_PER_REPORT == 0 && seen > copiedBefore) {
                progress.accept(seen + " of " + source.snapshot().messages() + " messages");
            }
        }
        if (target.snapshot().messages() != seen) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "the directory changed after an earlier attempt; migrate to another mqtt-dq.engine.name");
        }
        progress.accept(seen + " messages" + (copiedBefore == 0 ? "" : ", resumed after " + copiedBefore));
        Optional.ofNullable(source.snapshot().problem()).ifPresent(problem -> progress.accept("warning: " + problem));
        return seen;
    }

    private static void append(
            List<StoredMessage> batch,
            PartitionQueue target,
            MessageClock clock,
            UnaryOperator<@Nullable String> keys) {
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        List<Append> appends = new ArrayList<>();
        for (StoredMessage stored : batch) {
            ApplicationMessage message = clock.inWallTime(stored.message());
            CompletableFuture<Void> written = new CompletableFuture<>();
            Append append = new Append(message, keys.apply(stored.key()), AppendListener.of(written));
            // Fail before appending. The partition would refuse only this message and store the later ones, which would
            // leave a gap.
            if (append.bound() > PartitionQueues.largestRecordBytes()) {
                throw new StorageException(
                        StorageException.Kind.TOO_LARGE,
                        "a message of " + append.bound() + " bytes needs a larger heap; raise -Xmx");
            }
            writes.add(written);
            appends.add(append);
        }
        target.append(appends);
        if (!StoreFutures.await(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new))
                .thenApply(done -> true)
                .completeOnTimeout(false, WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS))) {
            throw new StorageException(
                    StorageException.Kind.IO,
                    Objects.requireNonNullElse(target.snapshot().problem(), "timeout writing to Kafka"));
        }
    }
}
