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
     * An idle partition keeps its thread for this long, which saves handovers. It also bounds the delay of a request
     * from {@link Inbox#offerLazily}.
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

    /**
     * Waits for a running fsync of the shared journal, and then takes the requests that have arrived meanwhile. A write
     * that is due has to wait for the next fsync anyway, and can then include them.
     */
    private void collectDuringFlush(PartitionContent content) {
        if (worker.waitNanos() <= 0 && content.awaitFlush()) {
            runRequests(0);
        }
    }

    /**
     * Runs the requests, and returns whether any arrived in time. It is a separate method so that no local variable
     * keeps messages in memory during the next wait.
     */
    private boolean runRequests(long timeoutNanos) {
        List<Runnable> requests = inbox.take(timeoutNanos);
        requests.forEach(Runnable::run);
        return !requests.isEmpty();
    }

    /**
     * Gives up the thread, unless a request has just arrived. If it returns true, another thread may already be running
     * the partition, so the caller must not touch its state.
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
