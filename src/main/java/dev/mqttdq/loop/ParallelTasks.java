package dev.mqttdq.loop;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does the same with many things at the same time, where each may wait some seconds for a broker or its clients. */
public final class ParallelTasks {

    private static final Logger log = LoggerFactory.getLogger(ParallelTasks.class);

    private static final int MOST_THREADS = 64;

    private ParallelTasks() {}

    /**
     * Returns when all are done or the limit is over; what is not done then goes on. An interrupt ends the waiting alone. One
     * that fails is logged.
     *
     * @param thread the name of the threads
     */
    public static <T> void forEach(Collection<T> things, Consumer<T> action, String thread, Duration limit) {
        ExecutorService workers = Executors.newFixedThreadPool(MOST_THREADS, task -> new Thread(task, thread));
        var all = things.stream()
                .map(thing -> CompletableFuture.runAsync(() -> action.accept(thing), workers)
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                log.error("{}: a task failed; this is a bug", thread, failure);
                            }
                        }))
                .toList();
        workers.shutdown();
        await(all, limit);
    }

    /** Returns when all are done, or failed, or the limit is over. An interrupt ends the waiting alone. */
    public static void await(Collection<? extends CompletableFuture<?>> all, Duration limit) {
        CountDownLatch done = new CountDownLatch(all.size());
        all.forEach(one -> one.whenComplete((result, failure) -> done.countDown()));
        try {
            done.await(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
