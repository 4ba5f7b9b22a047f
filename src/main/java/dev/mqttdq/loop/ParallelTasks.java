package dev.mqttdq.loop;

import java.time.Duration;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a blocking action to many items at once, because each may wait seconds for a broker or its clients.
 *
 * @param threads runs each task on a thread of its own
 */
public record ParallelTasks(Executor threads, Waiter waiter) {

    private static final Logger log = LoggerFactory.getLogger(ParallelTasks.class);

    private static final int MAX_THREADS = 64;

    /** Returns when all are done or after the limit; unfinished actions continue. A failure is logged. */
    public <T> void forEach(Collection<T> items, Consumer<T> action, Duration limit) {
        Queue<T> remaining = new ConcurrentLinkedQueue<>(items);
        waiter.awaitAll(
                IntStream.range(0, Math.min(MAX_THREADS, remaining.size()))
                        .mapToObj(worker -> CompletableFuture.runAsync(() -> work(remaining, action), threads))
                        .toList(),
                limit);
    }

    private static <T> void work(Queue<T> remaining, Consumer<T> action) {
        for (T item = remaining.poll(); item != null; item = remaining.poll()) {
            try {
                action.accept(item);
            } catch (RuntimeException | VirtualMachineError | LinkageError | AssertionError e) {
                log.error("{}: a task failed; this is a bug", item, e);
            }
        }
    }
}
