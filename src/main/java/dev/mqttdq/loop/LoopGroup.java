package dev.mqttdq.loop;

import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * A fixed number of threads that any number of {@link SerialLoop}s share. Each starts with its first task. Thread-safe.
 */
public final class LoopGroup implements AutoCloseable {

    private final List<ScheduledThreadPoolExecutor> threads;
    private final AtomicInteger next = new AtomicInteger();

    public LoopGroup(String name, int size) {
        threads = IntStream.range(0, size)
                .mapToObj(index -> singleThread(task -> {
                    Thread thread = new Thread(task, name + "-" + index);
                    thread.setDaemon(true);
                    return thread;
                }))
                .toList();
    }

    static ScheduledThreadPoolExecutor singleThread(ThreadFactory factory) {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, factory, new ThreadPoolExecutor.DiscardPolicy());
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    /** Returns one of the threads, in round-robin order. */
    public ScheduledExecutorService next() {
        return threads.get(Math.floorMod(next.getAndIncrement(), threads.size()));
    }

    @Override
    public void close() {
        threads.forEach(ScheduledThreadPoolExecutor::shutdown);
    }
}
