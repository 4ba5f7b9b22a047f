package dev.mqttdq.store.disk.journal;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the partitions of a journal share their fsyncs. One caller at a time leads: it runs the fsync for all that have
 * written by then. Thread-safe.
 *
 * <p>A partition's thread is blocked during its fsync, so the messages that arrive meanwhile are not in the file yet.
 * Publishers also send their next messages just after it. If the device is slow and several partitions are busy, they
 * therefore pause briefly before they form their batches, and the leader waits until all have written. Otherwise two
 * groups would alternate, which doubles the latency. Waiting only affects speed: each caller checks for itself whether
 * its write is durable.
 */
final class GroupCommit {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

    /** If an fsync is faster than this, a second one is cheaper than waiting for other threads. */
    private static final long SLOW_NANOS = Duration.ofMillis(2).toNanos();

    /**
     * The pause and the leader's wait end after these fractions of an fsync's duration, counted from the end of the
     * last fsync.
     */
    private static final double PAUSE_SHARE = 0.5;

    private static final double GATHER_SHARE = 0.7;

    private enum State {
        IDLE,
        /** The leader waits for the expected partitions to write. */
        GATHERING,
        /** The leader runs the fsync. */
        FLUSHING
    }

    private final long maxWaitNanos;
    private final LongSupplier nanoTime;

    /** The partitions that have written, and wait for the next fsync. */
    private final Set<Object> waiting = new HashSet<>();

    /** The partitions that probably have something to write before the next fsync. */
    private final Set<Object> expected = new HashSet<>();

    private State state = State.IDLE;
    private long flushes;
    private long lastFlushNanos;
    private long flushedAtNanos;

    /** The shorter of the last two fsyncs. A single long one may only have waited for another, or for a processor. */
    private long usualFlushNanos;

    private volatile @Nullable Thread leader;

    /** @param maxWait zero if all partitions run on one thread */
    GroupCommit(Duration maxWait, LongSupplier nanoTime) {
        maxWaitNanos = maxWait.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Waits for a slow fsync in progress and for the pause after it. Returns whether it has waited. */
    synchronized boolean awaitFlush(Object partition) {
        if (!isSlow() || (state != State.FLUSHING && remainingNanos(PAUSE_SHARE) <= 0)) {
            return false;
        }
        expected.add(partition);
        long running = flushes;
        while (state == State.FLUSHING && flushes == running) {
            await(Long.MAX_VALUE);
        }
        long ended = flushes;
        while (flushes == ended && remainingNanos(PAUSE_SHARE) > 0) {
            await(remainingNanos(PAUSE_SHARE));
        }
        return true;
    }

    private boolean isSlow() {
        return maxWaitNanos > 0 && usualFlushNanos >= SLOW_NANOS;
    }

    private long remainingNanos(double share) {
        // There is no wait unless several partitions are busy. A single publisher would only wait for itself, even if
        // it alternates between partitions.
        if (!isSlow() || expected.size() < 2) {
            return 0;
        }
        return flushedAtNanos + (long) (share * Math.min(2 * maxWaitNanos, usualFlushNanos)) - nanoTime.getAsLong();
    }

    /** Returns once the partition's writes are durable, or this thread has run the fsync, whose failure it rethrows. */
    void commit(Object partition, BooleanSupplier isDurable, Runnable fsync) {
        if (Thread.currentThread().equals(leader)) {
            // The leader may call again, as with a reentrant lock. That happens if partitions share one thread.
            fsync.run();
        } else if (lead(partition, isDurable)) {
            leader = Thread.currentThread();
            long startNanos = nanoTime.getAsLong();
            try {
                fsync.run();
            } finally {
                leader = null;
                flushed(startNanos);
            }
        }
    }

    private synchronized boolean lead(Object partition, BooleanSupplier isDurable) {
        waiting.add(partition);
        if (state == State.GATHERING && waiting.containsAll(expected)) {
            notifyAll();
        }
        while (state != State.IDLE && !isDurable.getAsBoolean()) {
            await(Long.MAX_VALUE);
        }
        if (isDurable.getAsBoolean()) {
            waiting.remove(partition);
            return false;
        }
        gather();
        expected.clear();
        expected.addAll(waiting);
        waiting.clear();
        state = State.FLUSHING;
        return true;
    }

    private void gather() {
        state = State.GATHERING;
        try {
            while (!waiting.containsAll(expected) && remainingNanos(GATHER_SHARE) > 0) {
                await(remainingNanos(GATHER_SHARE));
            }
        } finally {
            state = State.IDLE;
        }
    }

    private synchronized void flushed(long startNanos) {
        flushedAtNanos = nanoTime.getAsLong();
        usualFlushNanos = Math.min(lastFlushNanos, flushedAtNanos - startNanos);
        lastFlushNanos = flushedAtNanos - startNanos;
        flushes++;
        state = State.IDLE;
        notifyAll();
        expected.addAll(waiting);
    }

    private void await(long nanos) {
        try {
            TimeUnit.NANOSECONDS.timedWait(this, nanos);
        } catch (InterruptedException e) {
            // The interrupt flag is not restored, because it would close the file.
            LOG.debug("an interrupt of a partition's thread is ignored", e);
        }
    }
}
