package dev.mqttdq.mqtt.connection;

import java.util.concurrent.TimeUnit;

/**
 * Distinguishes a slow transfer from a dead link. Bytes that the socket has accepted can sit in kernel, modem and proxy
 * buffers, where their progress is invisible, so they are allowed the time they need at a minimum rate. Only the bytes
 * ahead of the next expected response count: further writes to a dead link do not postpone its detection.
 *
 * <p>Positions are byte offsets in the outgoing stream.
 */
final class TransferProgress {

    private final int minBytesPerSecond;
    private long confirmed;
    private long accepted;
    private long deadline;

    TransferProgress(int minBytesPerSecond, long nowNanos) {
        this.minBytesPerSecond = minBytesPerSecond;
        deadline = nowNanos;
    }

    /**
     * Records a sample and returns whether data may still be in transit.
     *
     * @param confirmedNow the end of the last packet that the broker responded to
     * @param acceptedNow how far the socket has accepted data, up to the end of the next packet that requires a
     *     response
     */
    boolean sample(long confirmedNow, long acceptedNow, long nowNanos) {
        if (confirmedNow > confirmed || acceptedNow > accepted) {
            confirmed = confirmedNow;
            accepted = acceptedNow;
            // The division rounds down to whole seconds, so small packets get no extra time.
            deadline = nowNanos + TimeUnit.SECONDS.toNanos((accepted - confirmed) / minBytesPerSecond);
        }
        return nowNanos - deadline < 0;
    }
}
