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
 * On a slow device, the next leader therefore waits briefly until the partitions of the last fsync have written again.
 * Otherwise they would form two groups that take turns, which doubles the latency. Waiting only affects speed: whether
 * a write is durable is always the caller's own test.
 */
final class GroupCommit {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

    /** Below this, another fsync is cheaper than waiting for other threads. */
    private static final long SLOW_NANOS = Duration.ofMillis(2).toNanos();

    /** A leader waits for at most this fraction of the last fsync's duration, counted from its end. */
    private static final int WAIT_DIVISOR = 5;

    private enum State {
        IDLE,
        GATHERING,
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
    private boolean slow;
    private volatile @Nullable Thread leader;

    /** @param maxWait zero if all partitions run on one thread */
    GroupCommit(Duration maxWait, LongSupplier nanoTime) {
        maxWaitNanos = maxWait.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Waits for the end of a slow fsync in progress, and returns whether there was one. The next expects the partition. */
    synchronized boolean awaitFlush(Object partition) {
        if (state != State.FLUSHING || !slow) {
            return false;
        }
        expected.add(partition);
        long running = flushes;
        while (flushes == running) {
            await(Long.MAX_VALUE);
        }
        return true;
    }

    /** Returns once the partition's writes are durable, or this thread has run the fsync, whose failure it rethrows. */
    void commit(Object partition, BooleanSupplier isDurable, Runnable fsync) {
        if (Thread.currentThread().equals(leader)) {
            // Reentrant like a lock, for partitions that share one thread.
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
        // A single publisher that alternates between partitions must not wait for itself.
        if (slow && expected.size() > 1) {
            gather();
        }
        expected.clear();
        expected.addAll(waiting);
        waiting.clear();
        state = State.FLUSHING;
        return true;
    }

    private void gather() {
        state = State.GATHERING;
        long deadlineNanos = flushedAtNanos + Math.min(maxWaitNanos, lastFlushNanos / WAIT_DIVISOR);
        try {
            while (!waiting.containsAll(expected) && deadlineNanos - nanoTime.getAsLong() > 0) {
                await(deadlineNanos - nanoTime.getAsLong());
            }
        } finally {
            state = State.IDLE;
        }
    }

    private synchronized void flushed(long startNanos) {
        flushedAtNanos = nanoTime.getAsLong();
        // One long fsync on a fast device only means that the thread was not scheduled.
        slow = maxWaitNanos > 0 && Math.min(lastFlushNanos, flushedAtNanos - startNanos) >= SLOW_NANOS;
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
            // The flag is not restored, because it would close the file.
            LOG.debug("an interrupt of a partition's thread is ignored", e);
        }
    }
}
