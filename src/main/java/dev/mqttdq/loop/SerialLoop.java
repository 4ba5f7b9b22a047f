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
 * Runs tasks in order on one thread, which owns their mutable state and may serve other loops too. Tasks on a shared
 * thread must not block. An exception is logged and does not affect other tasks. An {@link Error} is also kept as the
 * loop's {@link #error}.
 *
 * <p>The task queue has no limit of its own. The code that submits tasks bounds it, through its windows, batches and
 * timers.
 */
public final class SerialLoop implements TaskLoop, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SerialLoop.class);

    private final String name;
    private final LongSupplier nanoTime;
    private final ScheduledExecutorService executor;
    private final Waiter waiter;
    private final boolean shared;
    private final Map<String, String> logged;

    private volatile @Nullable Thread thread;
    private volatile boolean closed;
    private volatile @Nullable Error error;

    /**
     * Creates a loop whose thread starts with the first task.
     *
     * @param name the thread's name, as {@code <bridge>-<role>}
     * @param nanoTime a monotonic clock, as {@link System#nanoTime}
     */
    public SerialLoop(String name, LongSupplier nanoTime) {

        this.name = name;
        this.nanoTime = nanoTime;
        logged = Map.of();
        shared = false;
        waiter = Waiter.BLOCKING;
        executor = LoopGroup.singleThread(task -> thread = new Thread(task, name));
    }

    /**
     * Runs on a shared thread, which outlives this loop.
     *
     * @param kind the name of the log field (MDC key) whose value is the owner, such as {@code bridge}
     */
    public SerialLoop(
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

    private SerialLoop(SerialLoop parent) {
        name = parent.name;
        nanoTime = parent.nanoTime;
        executor = parent.executor;
        waiter = parent.waiter;
        logged = parent.logged;
        shared = true;
        executor.execute(() -> thread = Thread.currentThread());
    }

    /**
     * Creates another loop on the same thread. It can be closed separately, which ends its tasks while those of this
     * loop continue.
     */
    public SerialLoop child() {
        return new SerialLoop(this);
    }

    /** Runs a task soon; drops it when the loop is closed. */
    @Override
    public void execute(Runnable task) {
        executor.execute(guarded(task));
    }

    /** Runs a task inline, for a caller on this thread; drops it if the loop is closed. */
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
     * Runs a task, waits for it and rethrows its failure. Returns false after the timeout, but the task still runs.
     * Never call it on the loop itself.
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

    /**
     * Waits for work on this or another loop, and returns whether it completed within the limit. Never call it on a
     * loop.
     */
    public boolean await(CompletableFuture<?> work, Duration limit) throws InterruptedException {
        return waiter.await(work, limit);
    }

    public void assertOnLoop() {
        if (Thread.currentThread() != thread) {
            throw new IllegalStateException(
                    "must run on " + name + ", not on " + Thread.currentThread().getName());
        }
    }

    /** Lets the tasks that are already due run, and ends a dedicated thread afterwards. Does not wait. */
    @Override
    public void close() {
        if (shared) {
            executor.execute(() -> closed = true);
        } else {
            executor.shutdown();
        }
    }

    /**
     * Runs a last task on a shared thread, and waits for it. Returns false after the timeout; otherwise no task of this
     * loop runs afterwards.
     */
    public boolean closeAfter(Runnable last, Duration limit) throws InterruptedException {
        boolean ran = executeAndWait(last, limit);
        return executeAndWait(() -> closed = true, limit) && ran;
    }

    /** Reports the failure of a task, also of one whose exception a future has caught. */
    @SuppressWarnings("ReferenceEquality") // An Error is rethrown, so log each instance only once.
    public void failed(Throwable failure) {
        if (failure != error) {
            if (failure instanceof Error fatal) {
                error = fatal;
            }
            log.error("{}: a task failed; this is a bug", name, failure);
        }
    }

    /**
     * The last error that has ended a task, after which the state that this loop owns may be inconsistent; null if
     * there was none.
     */
    public @Nullable Error error() {
        return error;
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
                failed(e);
            } catch (Error e) {
                // Log the error before rethrowing it, because the executor would hide it in a future that nobody reads.
                failed(e);
                throw e;
            } finally {
                logged.keySet().forEach(MDC::remove);
            }
        };
    }
}
