package dev.mqttdq.store.partition;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects a partition whose storage neither answers nor fails. Its own thread is blocked then, so the threads that read
 * its snapshot evaluate the timestamps. Thread-safe.
 */
final class StallWatch {

    /** Well above the pauses of a busy SD card. */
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

    /** The partition has work, and has just received it or completed a part of it. */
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
