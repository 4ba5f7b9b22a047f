package dev.mqttdq.store.partition;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects a partition whose storage neither responds nor fails. The partition's own thread is blocked then, so it only
 * records timestamps, and the threads that read its snapshot evaluate them. Thread-safe.
 */
final class StallWatch {

    /** The time without progress that counts as a stall. It is well above the pauses of a busy SD card. */
    private static final Duration LIMIT = Duration.ofSeconds(15);

    static final String PROBLEM =
            "the storage has not responded for over " + LIMIT.toSeconds() + " s; check the volume or the Kafka cluster";

    private static final long NEVER = Long.MIN_VALUE;

    private final LongSupplier nanoTime;
    private volatile long lastProgress = NEVER;
    private volatile long appendStarted = NEVER;

    StallWatch(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Restarts the timer, when the partition receives work or completes a part of it. */
    void progress() {
        lastProgress = nanoTime.getAsLong();
    }

    void idle() {
        lastProgress = NEVER;
    }

    /** An asynchronous append can hang while the partition is idle or serves readers. */
    void appendStarted() {
        appendStarted = nanoTime.getAsLong();
    }

    void appendEnded() {
        appendStarted = NEVER;
    }

    boolean isStalled() {
        return isOverdue(lastProgress) || isOverdue(appendStarted);
    }

    private boolean isOverdue(long since) {
        return since != NEVER && nanoTime.getAsLong() - since > LIMIT.toNanos();
    }
}
