package dev.mqttdq.store.partition;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/**
 * The messages that wait to be stored. They are written in batches and in order, and leave only once they are stored,
 * so a failed batch is simply written again. Callers bound their number. Owned by the partition's thread.
 */
final class PendingAppends {

    private static final Logger LOG = LoggerFactory.getLogger(PendingAppends.class);

    private static final int MAX_BATCH_MESSAGES = 4096;
    private static final long MAX_BATCH_BYTES = 4L * 1024 * 1024;

    /** A larger batch needs a heap permit. */
    private static final long LARGE_BATCH_BYTES = 1024 * 1024;

    private final PartitionContext context;
    private final Runnable updateSnapshot;
    private final long largestRecordBytes = PartitionQueues.largestRecordBytes();
    private final Deque<Append> appends = new ArrayDeque<>();

    /** How many of the oldest appends are stored even if the partition is at its limits. */
    private int admitted;

    PendingAppends(PartitionContext context, Runnable updateSnapshot) {
        this.context = context;
        this.updateSnapshot = updateSnapshot;
    }

    /** Queues an append. A message that is too large is refused, and counted as dropped. */
    void add(Append message) {
        long bytes = message.bound();
        if (bytes <= largestRecordBytes) {
            appends.add(message);
            return;
        }
        context.counters().droppedOnArrival(DropReason.TOO_LARGE);
        StorageException refused = new StorageException(
                StorageException.Kind.TOO_LARGE,
                "a message of " + bytes + " bytes exceeds the limit of " + largestRecordBytes + " bytes; raise -Xmx");
        context.callListener(() -> message.listener().failed(refused));
    }

    void admitAll() {
        admitted = appends.size();
    }

    boolean hasAdmitted() {
        return admitted > 0;
    }

    boolean isEmpty() {
        return appends.isEmpty();
    }

    /** Writes the oldest messages. The previous batch must be complete. */
    CompletableFuture<Void> writeBatch(LogWriter store) {
        long maxBytes = Math.min(MAX_BATCH_BYTES, store.log().maxBatchBytes());
        List<Append> batch = hasAdmitted()
                ? nextBatch(maxBytes, admitted)
                : nextBatch(Math.min(maxBytes, store.roomBytes()), store.roomMessages());
        long firstOffset = store.log().endOffset();
        long bytesBefore = store.log().totals().diskShare();
        boolean large = batch.stream().mapToLong(Append::bound).sum() > LARGE_BATCH_BYTES;
        CompletableFuture<Void> written =
                large ? context.callWithHeapPermit(() -> store.append(batch)) : store.append(batch);
        context.stalls().appendStarted();
        return written.whenComplete((done, failure) -> context.stalls().appendEnded())
                .thenRun(() -> stored(batch, firstOffset))
                .thenRun(() -> makeRoom(store, bytesBefore));
    }

    private List<Append> nextBatch(long maxBytes, long maxMessages) {
        List<Append> batch = new ArrayList<>();
        long bytes = 0;
        for (Append append : appends) {
            bytes += append.bound();
            if (!batch.isEmpty() && (bytes > maxBytes || batch.size() == Math.min(MAX_BATCH_MESSAGES, maxMessages))) {
                break;
            }
            batch.add(append);
        }
        return batch;
    }

    @SuppressWarnings("ReferenceEquality") // Equal messages are still different appends.
    private void stored(List<Append> batch, long firstOffset) {
        // A notified listener must find its message in the snapshot.
        updateSnapshot.run();
        admitted = Math.max(0, admitted - batch.size());
        long next = firstOffset;
        for (Append stored : batch) {
            long offset = next++;
            Assert.state(appends.peek() == stored, "messages are stored out of order");
            appends.remove();
            context.callListener(() -> stored.listener().storedAt(offset));
        }
    }

    /**
     * Drops the oldest messages if the batch has caused an overflow, but at most as many bytes as it has added. An
     * older excess is left to the bounded steps of the {@link LimitEnforcer}.
     */
    private void makeRoom(LogWriter store, long bytesBefore) {
        if (store.isOverflowing()) {
            context.withHeapPermit(() -> store.dropOverflow(Integer.MAX_VALUE, bytesBefore));
        }
    }

    static void logEndOfOverflow(String bridge, long dropped) {
        LOG.info("{}: the queue no longer overflows; {} messages were dropped in all", bridge, dropped);
    }

    /** The partition closes without having stored the remaining messages. */
    void failAll() {
        appends.forEach(append -> context.callListener(() -> append.listener().failed(context.closedException())));
        appends.clear();
    }
}
