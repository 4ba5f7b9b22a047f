package dev.mqttdq.store.partition;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The bounded pool that the partitions of one volume share. A partition runs on one thread at a time. The threads are
 * never interrupted, because an interrupt closes the file that is being written; idle ones exit. Thread-safe.
 */
final class StoreThreads implements StoreExecutor {

    /**
     * Each busy partition holds a thread during its bridge's fsync, so this lets eight bridges with default settings
     * commit at once.
     */
    static final int THREADS = 32;

    private static final long KEEP_ALIVE_SECONDS = 5;

    /** The pool's queue is bounded, because it holds each partition at most once. */
    private final ThreadPoolExecutor pool = pool(THREADS);

    private final ScheduledThreadPoolExecutor timers = new ScheduledThreadPoolExecutor(1, StoreThreads::thread);
    private final AtomicInteger active = new AtomicInteger();

    StoreThreads() {
        timers.setRemoveOnCancelPolicy(true);
    }

    /** A pool whose idle threads exit. Its callers bound the number of queued tasks. */
    static ThreadPoolExecutor pool(int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                StoreThreads::thread);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "store");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void execute(Runnable iteration) {
        active.incrementAndGet();
        pool.execute(() -> {
            try {
                iteration.run();
            } finally {
                active.decrementAndGet();
            }
        });
    }

    @Override
    public Future<?> schedule(Runnable wakeUp, long nanos) {
        return timers.schedule(wakeUp, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean hasSpareThreads() {
        return active.get() <= THREADS / 2;
    }

    @Override
    public boolean isSaturated() {
        return active.get() > THREADS;
    }

    @Override
    public void join(CompletableFuture<?> future) {
        future.join();
    }
}
