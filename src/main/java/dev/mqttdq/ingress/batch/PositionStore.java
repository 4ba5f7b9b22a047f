package dev.mqttdq.ingress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.catalog.Catalog;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link StreamPositions} of a bridge durable, by which it recognizes the messages of a repeated batch. A
 * message's <i>position</i> is its sequence number in the sender's stream. It is first stored in its record key, and so
 * atomically with it. It is then copied to the {@link PositionLog}. Until then the partition <i>holds</i> the message,
 * which means that it does not deliver it, because the key is gone once the message is delivered. After a crash, the
 * log's documents and the keys of the later messages give all positions. Belongs to the ingress loop.
 */
public final class PositionStore {

    private static final Logger log = LoggerFactory.getLogger(PositionStore.class);

    /** The group of the documents in the catalog. */
    public static final String GROUP = "bridge.streams";

    private static final Pattern KEY = Pattern.compile("batch (\\d{1,5}) (\\S+) (\\d{1,16})(?: (\\d{1,16}))?");

    /** The most messages of a partition that are read after a crash. One write to the partition appends fewer. */
    private static final int MAX_RECOVERED = 3 * BatchHeader.MAX_MESSAGES;

    private static final int READ_MESSAGES = 1_000;
    private static final long READ_BYTES = 1 << 20;

    private final String bridge;
    private final Catalog catalog;
    private final List<PartitionQueue> partitions;
    private final ClientRuntime runtime;
    private final StreamPositions positions = new StreamPositions();
    private final PositionLog documents;
    private final RepeatedWarning failures;
    private List<Long> endOffsets = List.of();

    /**
     * Whether the bridge sends no receipts, which tell the sender that it may delete a batch. It is true until it is
     * set or loaded, because a wrong receipt can lose messages, while a missing one only repeats them.
     */
    private boolean listenOnly = true;

    private volatile CompletableFuture<?> writing = CompletableFuture.completedFuture(null);

    /** Reads the document, and holds back the messages that it does not cover. Blocks, and may run on any thread. */
    PositionStore(
            String bridge,
            @Nullable String formerName,
            Catalog catalog,
            List<PartitionQueue> partitions,
            ClientRuntime runtime) {
        this.bridge = bridge;
        this.catalog = catalog;
        this.partitions = partitions;
        this.runtime = runtime;
        failures = new RepeatedWarning(runtime.loop()::nanoTime);
        documents = new PositionLog(bridge, runtime.network().random());
        List<PositionDocument> saved = PositionLog.read(catalog, bridge);
        if (saved.isEmpty() && formerName != null) {
            saved = PositionLog.read(catalog, formerName);
        }
        for (PositionDocument document : saved) {
            positions.restore(document.streams());
            endOffsets = document.endOffsets().size() == partitions.size() ? document.endOffsets() : List.of();
            listenOnly = Objects.requireNonNullElse(document.listenOnly(), false);
        }
        hold();
    }

    /** Deletes all documents of a bridge. Blocks. */
    public static void delete(Catalog catalog, String bridge) {
        PositionLog.delete(catalog, bridge);
    }

    /**
     * The record key that stores a message's position. It holds only the length of the batch topic, which is enough
     * because the message's topic starts with that topic.
     *
     * @param settledBelow the position below which the sender will repeat nothing, if that is not saved yet; otherwise
     *     0
     */
    static String recordKey(String batchTopic, String stream, long position, long settledBelow) {
        return "batch " + batchTopic.length() + " " + stream + " " + position
                + (settledBelow == 0 ? "" : " " + settledBelow);
    }

    /** Returns the mode that was last saved or set. */
    boolean isListenOnly() {
        return listenOnly;
    }

    /** Call it before the first {@link #save}. */
    void setListenOnly(boolean listenOnly) {
        this.listenOnly = listenOnly;
    }

    StreamPositions.Stream stream(String topic, String id) {
        return positions.stream(topic, id, runtime.messageClock().millis());
    }

    /**
     * Adds the positions of the messages that were stored after the document. Fails while a partition cannot be read.
     * Its hold then stays, or it would deliver those messages and lose their keys as soon as it recovers. The others do
     * not wait for it.
     */
    CompletableFuture<?> recover() {
        List<CompletableFuture<Void>> reads = IntStream.range(0, endOffsets.size())
                .mapToObj(index ->
                        recover(partitions.get(index), endOffsets.get(index), endOffsets.get(index) + MAX_RECOVERED))
                .toList();
        return CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
                .whenCompleteAsync(
                        (done, failure) -> {
                            for (int index = 0; failure != null && index < reads.size(); index++) {
                                if (!reads.get(index).isCompletedExceptionally()) {
                                    partitions.get(index).holdFrom(Long.MAX_VALUE);
                                }
                            }
                        },
                        runtime.loop()::execute);
    }

    /**
     * Reads the positions from the keys of consecutive messages, and stops at the first gap in the offsets. The missing
     * message will be stored again when its batch is resent. So must all later ones, or it would arrive after them and
     * overwrite newer values.
     */
    private CompletableFuture<Void> recover(PartitionQueue partition, long from, long end) {
        return partition
                .browse(from, READ_MESSAGES, READ_BYTES)
                .thenComposeAsync(
                        messages -> {
                            long next = from;
                            for (StoredMessage stored : messages) {
                                if (stored.offset() != next++) {
                                    return CompletableFuture.completedFuture(null);
                                }
                                recover(stored);
                            }
                            return messages.isEmpty() || next >= end
                                    ? CompletableFuture.completedFuture(null)
                                    : recover(partition, next, end);
                        },
                        runtime.loop()::execute);
    }

    private void recover(StoredMessage stored) {
        Matcher key = KEY.matcher(Objects.requireNonNullElse(stored.key(), ""));
        if (key.matches()) {
            String topic = stored.message().topic().substring(0, Integer.parseInt(key.group(1)));
            StreamPositions.Stream stream = stream(topic, key.group(2));
            stream.recovered(Long.parseLong(key.group(3)));
            if (key.group(4) != null) {
                stream.settleBelow(Long.parseLong(key.group(4)));
            }
        }
    }

    /** Holds back all messages that were stored after the last {@link #save}. */
    void hold() {
        for (int index = 0; index < endOffsets.size(); index++) {
            partitions.get(index).holdFrom(endOffsets.get(index));
        }
    }

    /**
     * Writes the document and ends the hold. No append may be pending. The hold also ends if the write fails, because a
     * full disk has to drain; a crash before the next write can then duplicate messages. Completes on the loop, and
     * fails only if a partition does.
     */
    CompletableFuture<?> save() {
        List<CompletableFuture<Long>> ends =
                partitions.stream().map(PartitionQueue::endOffset).toList();
        return CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                .thenComposeAsync(
                        known ->
                                write(ends.stream().map(CompletableFuture::join).toList()),
                        runtime.loop()::execute)
                .whenCompleteAsync((done, failure) -> release(), runtime.loop()::execute);
    }

    private void release() {
        partitions.forEach(partition -> partition.holdFrom(Long.MAX_VALUE));
    }

    private CompletableFuture<?> write(List<Long> ends) {
        endOffsets = ends;
        PositionLog.Write next = documents.next(
                positions, listenOnly, ends, runtime.messageClock().millis());
        if (next == null) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Boolean> written = CompletableFuture.supplyAsync(
                () -> write(next), runtime.network().platform().blockingTasks());
        writing = written;
        return written.whenCompleteAsync(
                (durable, failure) -> {
                    if (failure != null || !durable) {
                        documents.failed();
                    }
                },
                runtime.loop()::execute);
    }

    private boolean write(PositionLog.Write next) {
        try {
            catalog.write(next.key(), next.document(), Catalog.Durability.DURABLE);
            return true;
        } catch (StorageException e) {
            failures.warn(
                    log,
                    "{}: cannot save the stream positions: {}; a restart may duplicate messages",
                    bridge,
                    e.getMessage());
            return false;
        }
    }

    /** The latest write of the document. Any thread may call. */
    CompletableFuture<?> writing() {
        return writing;
    }
}
