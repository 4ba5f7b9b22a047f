package dev.mqttdq.store.partition;

import dev.mqttdq.store.PartitionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.util.Assert;

/**
 * Runs a {@link PartitionWorker} and its {@link Inbox} on one thread of the {@link StoreExecutor} at a time, which is
 * then "the partition's thread". An idle partition parks: it returns the thread until a request arrives or a timer
 * expires.
 */
final class PartitionRunner {

    /**
     * An idle partition keeps its thread for this long, which saves handovers. It also bounds the delay of a lazy
     * request.
     */
    private static final long LINGER = Duration.ofMillis(50).toNanos();

    private final PartitionContext context;
    private final Inbox inbox;
    private final PartitionWorker worker;
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private volatile @Nullable Thread thread;
    private @Nullable Future<?> timer;

    PartitionRunner(PartitionContext context, Inbox inbox, PartitionWorker worker) {
        this.context = context;
        this.inbox = inbox;
        this.worker = worker;
    }

    /**
     * Requests a thread. Waiting for one counts as a stall too, because hung partitions can occupy all threads of the
     * volume.
     */
    void schedule() {
        context.stalls().progress();
        context.threads().execute(this::run);
    }

    /** Blocks until the partition is closed. Any thread but the partition's may call it. */
    void close() {
        if (Thread.currentThread().equals(thread)) {
            throw new IllegalStateException("a partition cannot be closed by one of its listeners");
        }
        inbox.close(worker::beginClosing);
        context.threads().join(finished);
    }

    private void run() {
        takeThread();
        try {
            while (!worker.finishClosing()) {
                context.stalls().progress();
                long wait = worker.waitNanos();
                long linger = context.threads().hasSpareThreads() ? LINGER : 0;
                if (!runRequests(Math.min(wait, linger)) && wait > linger && tryPark(wait - linger)) {
                    return;
                }
                worker.ifOpen(this::collectDuringFlush);
                worker.work();
                if (context.threads().isSaturated()) {
                    // A busy partition must not starve those that wait for a thread.
                    leaveThread(false);
                    schedule();
                    return;
                }
            }
        } catch (RuntimeException | Error e) {
            inbox.close(worker::beginClosing);
            finished.complete(null);
            throw e;
        }
        thread = null;
        context.stalls().idle();
        finished.complete(null);
    }

    /** A write that is due would wait for the next fsync, which should also cover what arrives until then. */
    private void collectDuringFlush(PartitionContent content) {
        if (worker.waitNanos() <= 0 && content.awaitFlush()) {
            runRequests(0);
        }
    }

    /**
     * Returns whether any request arrived in time. A method of its own, so that no message stays reachable during the
     * next wait.
     */
    private boolean runRequests(long timeoutNanos) {
        List<Runnable> requests = inbox.take(timeoutNanos);
        requests.forEach(Runnable::run);
        return !requests.isEmpty();
    }

    /**
     * Returns false if a request has just arrived. After true, another thread may already run the partition, so touch
     * nothing.
     */
    private boolean tryPark(long nanos) {
        leaveThread(true);
        timer = context.threads().schedule(() -> inbox.complete(() -> {}), nanos);
        context.stalls().idle();
        if (inbox.tryPark(this::schedule)) {
            return true;
        }
        takeThread();
        return false;
    }

    private void takeThread() {
        Assert.state(thread == null, "a partition runs on two threads");
        PartitionId id = context.id();
        Thread taken = Thread.currentThread();
        taken.setName(id.bridge() + "-store-" + id.index());
        MDC.put("bridge", id.bridge());
        thread = taken;
        context.stalls().progress();
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void leaveThread(boolean idle) {
        worker.suspend(idle);
        thread = null;
    }
}
