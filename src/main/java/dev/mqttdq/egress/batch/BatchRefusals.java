package dev.mqttdq.egress.batch;

import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.egress.retry.HangUpEvidence;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why the remote broker refuses batches. The broker cannot see inside a batch, so a message can only be at
 * fault through its size. Batches are halved until one is accepted or holds a single message. If the connection closes
 * on that message (a {@link HangUp}), its partition is <i>parked</i> until a retry, and the {@link HangUpEvidence}
 * decides whether it is dead-lettered. Belongs to the connector's loop.
 */
final class BatchRefusals {

    private static final int MAX_BATCHES_PER_INCREASE = 1_024;
    private static final double SIMILAR_SIZE = 0.9;
    private static final long UNLIMITED = Integer.MAX_VALUE;

    private final HangUpEvidence policy;
    private final Map<StreamCursor, HangUp> parked = new LinkedHashMap<>();
    private long maxBytes = UNLIMITED;

    /** The size doubles after this many delivered batches. Each failed increase doubles that number. */
    private int batchesPerIncrease = 1;

    private int deliveredAtSize;
    private boolean increased;
    private int failuresInARow;

    /** The partition whose first message has failed alone, and that message's offset. */
    private @Nullable StreamCursor suspect;

    private long suspectOffset;
    private int rejections;

    /** The closes with a batch in flight that may be due to its size. */
    private int closes;

    private boolean acceptedSinceClose;

    private int largestAcceptedBytes;

    BatchRefusals(HangUpEvidence policy) {
        this.policy = policy;
    }

    /** A limit of one byte makes each batch a single message. */
    long maxBytes() {
        return suspect == null ? maxBytes : 1;
    }

    /** Whether the search is running, so that only one batch may be sent at a time. */
    boolean isActive() {
        return failuresInARow > 0 || suspect != null;
    }

    /** The only partition to send from; null for all. */
    @Nullable
    StreamCursor suspect() {
        if (suspect != null && suspect.isEmpty()) {
            // The suspected message has expired, or was replaced or deleted.
            clear();
        }
        return suspect;
    }

    /** The partitions whose first message has hung up. */
    Map<StreamCursor, HangUp> parked() {
        return parked;
    }

    boolean isParked(StreamCursor cursor) {
        return parked.containsKey(cursor) && !cursor.equals(suspect);
    }

    void park(StreamCursor cursor, HangUp hangUp, int batchBytes) {
        if (hangUp.byRemote() && batchBytes <= largestAcceptedBytes) {
            restoreSize();
            // The size is restored only once, because the remote may have lowered its limit.
            largestAcceptedBytes = 0;
        }
        parked.put(cursor, hangUp);
        clear();
    }

    /** Sends only the first message of a parked partition, until its result. */
    void retry(StreamCursor cursor) {
        suspect = cursor;
        suspectOffset = -1;
    }

    /** The number of this attempt, for the retry policy. Only failures of a single message count against it. */
    int attempt(BatchPacker.Packed batch) {
        return isSuspect(batch) ? rejections + 1 : 1;
    }

    int failuresInARow() {
        return failuresInARow;
    }

    private boolean isSuspect(BatchPacker.Packed batch) {
        return batch.messages() == 1
                && batch.first().cursor().equals(suspect)
                && batch.first().firstOffset() == suspectOffset;
    }

    void delivered(BatchPacker.Packed batch) {
        clear();
        if (maxBytes < UNLIMITED && ++deliveredAtSize >= batchesPerIncrease) {
            // A batch beyond the last limit shows that the limit is gone.
            if (increased && batch.payload().length > maxBytes / 2) {
                batchesPerIncrease = 1;
            }
            maxBytes = Math.min(UNLIMITED, 2 * Math.max(maxBytes, batch.payload().length));
            deliveredAtSize = 0;
            increased = true;
        }
    }

    /** The broker has acknowledged a batch. */
    void accepted(BatchPacker.Packed batch, long now) {
        StreamCursor.Section first = batch.first();
        HangUp ended = parked.remove(first.cursor());
        if (ended != null) {
            long offset = first.firstOffset();
            policy.retryAccepted(ended, offset, now);
            if (ended.byRemote() && ended.offset() == offset) {
                restoreSize();
            }
        }
        acceptedSinceClose = true;
        largestAcceptedBytes = Math.max(largestAcceptedBytes, batch.payload().length);
    }

    /** Lifts the size limit, because the size was not the cause. Small batches would also make a rate limit worse. */
    private void restoreSize() {
        maxBytes = UNLIMITED;
        batchesPerIncrease = 1;
    }

    void rejected(BatchPacker.Packed batch) {
        parked.remove(batch.first().cursor());
        failuresInARow++;
        narrow(batch);
        rejections++;
    }

    /** The receiver cannot unpack a batch of several messages. */
    void refused(BatchPacker.Packed batch) {
        failuresInARow = 1;
        narrow(batch);
    }

    /**
     * Counts a close, and returns the count. An accepted batch resets it only if the remote is known to accept the size
     * that has failed now.
     */
    int countClose(int largestInflightBytes) {
        if (acceptedSinceClose && largestInflightBytes * SIMILAR_SIZE <= largestAcceptedBytes) {
            closes = 0;
        }
        acceptedSinceClose = false;
        return ++closes;
    }

    /**
     * Records that this batch was the oldest in flight after repeated closes. It is first resent alone and unchanged,
     * because a later batch may be the cause.
     */
    void suspected(BatchPacker.Packed batch) {
        if (failuresInARow++ > 0) {
            narrow(batch);
        }
    }

    private void narrow(BatchPacker.Packed batch) {
        if (batch.messages() > 1) {
            batchesPerIncrease =
                    Math.min(MAX_BATCHES_PER_INCREASE, increased ? 2 * batchesPerIncrease : batchesPerIncrease);
            maxBytes = batch.payload().length / 2;
            deliveredAtSize = 0;
            increased = false;
        } else if (!isSuspect(batch)) {
            suspect = batch.first().cursor();
            suspectOffset = batch.first().firstOffset();
            rejections = 0;
        }
    }

    /** Ends the search, because the failures are explained, or their message has left the queue. */
    void clear() {
        failuresInARow = 0;
        suspect = null;
        rejections = 0;
    }
}
