package dev.mqttdq.egress.batch;

import dev.mqttdq.loop.BackOff;
import java.time.Duration;

/**
 * The first message of a partition, after a batch with only that message got no <i>receipt</i>, the receiver's
 * confirmation. It is resent alone and with its own back-off, which the receipts for other partitions do not reset. A
 * missing receipt alone does not prove that the message is at fault, so its timeout runs only while the receiver
 * responds to later batches. Belongs to the connector's loop.
 */
final class UnconfirmedMessage {
    private static final int MIN_ATTEMPTS = 3;

    private final long offset;
    private final int batchBytes;

    /** The consecutive attempts after which the receiver responded to a later batch. */
    private int skips;

    private long firstSkipNanos;
    private int attempts;
    private boolean isolated;
    private long resumeAtNanos;

    UnconfirmedMessage(long offset, int batchBytes) {
        this.offset = offset;
        this.batchBytes = batchBytes;
    }

    long offset() {
        return offset;
    }

    int batchBytes() {
        return batchBytes;
    }

    /** @param othersResumeAtNanos when the sender's own back-off ends; the other partitions go first */
    void timedOut(long othersResumeAtNanos, BackOff delays) {
        skips = 0;
        resumeAtNanos =
                othersResumeAtNanos + delays.after(isolated ? ++attempts : 1).toNanos();
    }

    /** The receiver has responded to a later batch, but not to this one. Returns whether the timeout has expired. */
    boolean skipped(Duration timeout, BackOff delays, long nowNanos) {
        if (skips++ == 0) {
            firstSkipNanos = nowNanos;
        }
        isolated = true;
        // The message is probably large, and so expensive to resend. The delay therefore quadruples each time.
        long delay = delays.after(2 * attempts++ + 1).toNanos();
        long remaining = firstSkipNanos + timeout.toNanos() - nowNanos;
        resumeAtNanos = nowNanos + (remaining > 0 ? Math.min(delay, remaining) : delay);
        return !timeout.isZero() && remaining <= 0 && skips >= MIN_ATTEMPTS;
    }

    /** The receiver has responded, so only this message's own back-off still applies. */
    void receiverResponded(long nowNanos) {
        if (!isolated) {
            resumeAtNanos = nowNanos;
        }
    }

    boolean isWaiting(long nowNanos) {
        return nowNanos - resumeAtNanos < 0;
    }

    /** Whether the receiver works, but not for this message. */
    boolean isIsolated() {
        return isolated;
    }
}
