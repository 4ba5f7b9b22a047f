package dev.mqttdq.egress.batch;

import java.time.Duration;

/**
 * Finds the size limit of a broker that acknowledges a large batch but drops it, so that the receiver's confirmation,
 * the <i>receipt</i>, never arrives. After a missing receipt, batches start with one message and double in size with
 * each receipt. If a batch that is larger than all confirmed ones is then lost, the largest confirmed size is the limit
 * for a while. Belongs to the connector's loop.
 */
final class BatchSizeSearch {

    private static final long UNLIMITED = Integer.MAX_VALUE;
    private static final long MAX_HOLD = Duration.ofHours(1).toNanos();

    /**
     * A limit stays for at least this many acknowledgement timeouts, because each attempt at a larger size can cost
     * one.
     */
    private static final int TIMEOUTS_PER_HOLD = 10;

    private final long firstHoldNanos;
    private long holdNanos;
    private long heldSince;
    private long maxBytes = UNLIMITED;
    private boolean searched;
    private long largestConfirmed;

    BatchSizeSearch(Duration timeout) {
        firstHoldNanos = TIMEOUTS_PER_HOLD * timeout.toNanos();
    }

    /** A limit of one byte makes each batch a single message. */
    long maxBytes() {
        return maxBytes;
    }

    void confirmed(long bytes, long nowNanos) {
        largestConfirmed = Math.max(largestConfirmed, bytes);
        if (holdNanos == 0 || nowNanos - heldSince >= holdNanos) {
            maxBytes = Math.min(UNLIMITED, 2 * Math.max(maxBytes, bytes));
        }
    }

    /** A batch got no receipt. */
    void timedOut(long bytes, int messages, long nowNanos) {
        boolean largest = largestConfirmed > 0 && bytes > largestConfirmed;
        if (largest && messages == 1) {
            // A batch of one message cannot be made smaller, so a limit would not help.
            return;
        }
        if (largest && searched) {
            maxBytes = largestConfirmed;
            holdNanos = Math.max(firstHoldNanos, Math.min(MAX_HOLD, 2 * holdNanos));
            heldSince = nowNanos;
        } else {
            maxBytes = 1;
            holdNanos = 0;
            largestConfirmed = 0;
        }
        searched = true;
    }
}
