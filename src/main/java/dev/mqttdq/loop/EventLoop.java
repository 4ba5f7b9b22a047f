package dev.mqttdq.loop;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * One thread that owns the mutable state of everything that runs on it; it may serve others too. Tasks must not block; they run
 * in the order in which they were given, delayed ones when they are due. A task that throws is logged and does not stop the others.
 *
 * <p>What queues up here is bounded by its senders: windows, batches and timers.
 */
public final class EventLoop implements TaskLoop, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(EventLoop.class);

    private final String name;
    private final LongSupplier nanoTime;
    private final ScheduledExecutorService executor;
    private final Waiter waiter;
    private final boolean shared;
    private final Map<String, String> logged;

    private volatile @Nullable Thread thread;
    private volatile boolean closed;

    /**
     * Its thread is started with the first task.
     *
     * @param name the thread's name, as {@code <bridge>-<role>}
     * @param nanoTime a monotonic clock, as {@link System#nanoTime}
     */
    public EventLoop(String name, LongSupplier nanoTime) {

        this.name = name;
        this.nanoTime = nanoTime;
        logged = Map.of();
        shared = false;
        waiter = Waiter.BLOCKING;
        executor = LoopGroup.singleThread(task -> thread = new Thread(task, name));
    }

    /**
     * Runs on a thread that others use too, and that stays when this is closed.
     *
     * @param kind the field of its log lines that has the owner's name
     */
    public EventLoop(
            ScheduledExecutorService thread,
            String kind,
            String owner,
            String role,
            LongSupplier nanoTime,
            Waiter waiter) {
        this.waiter = waiter;
        name = owner + "-" + role;
        this.nanoTime = nanoTime;
        logged = Map.of(kind, owner);
        shared = true;
        executor = thread;
        executor.execute(() -> this.thread = Thread.currentThread());
    }

    /** Runs a task soon; drops it when the loop is closed. */
    @Override
    public void execute(Runnable task) {
        executor.execute(guarded(task));
    }

    /** Runs a task at once, for a caller who is on this thread already; drops it when the loop is closed. */
    public void runNow(Runnable task) {
        assertOnLoop();
        guarded(task).run();
    }

    /** Runs a task after a delay; drops it when the loop is closed. */
    @Override
    public Future<?> schedule(Duration delay, Runnable task) {
        return executor.schedule(guarded(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public long nanoTime() {
        return nanoTime.getAsLong();
    }

    /**
     * Runs a task and waits for it, at most so long; returns whether it ran, and fails as it fails. It runs also when nobody
     * waits for it any more. Not to be called on the loop itself.
     */
    public boolean executeAndWait(Runnable task, Duration limit) throws InterruptedException {
        CompletableFuture<Boolean> ran = new CompletableFuture<>();
        execute(() -> {
            try {
                task.run();
                ran.complete(true);
            } catch (RuntimeException | Error e) {
                if (!ran.completeExceptionally(e)) {
                    throw e;
                }
            }
        });
        try {
            if (!waiter.await(ran, limit)) {
                ran.complete(false);
            }
            return ran.get();
        } catch (InterruptedException e) {
            ran.cancel(false);
            throw e;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IllegalStateException(name + ": a task failed", e.getCause());
        }
    }

    /** Waits for work on this or another loop, and returns whether it completed within the limit. Never call it on a loop. */
    public boolean await(CompletableFuture<?> work, Duration limit) throws InterruptedException {
        return waiter.await(work, limit);
    }

    /** Fails where the caller is not on this loop; that is a bug. */
    public void assertOnLoop() {
        if (Thread.currentThread() != thread) {
            throw new IllegalStateException(
                    "must run on " + name + ", not on " + Thread.currentThread().getName());
        }
    }

    /** Runs the tasks that are due already and no more, and ends the thread where that is this loop's own; waits for neither. */
    @Override
    public void close() {
        if (shared) {
            executor.execute(() -> closed = true);
        } else {
            executor.shutdown();
        }
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            if (closed) {
                return;
            }
            logged.forEach(MDC::put);
            try {
                task.run();
            } catch (RuntimeException e) {
                log.error("{}: a task failed; this is a bug", name, e);
            } finally {
                logged.keySet().forEach(MDC::remove);
            }
        };
    }
}
