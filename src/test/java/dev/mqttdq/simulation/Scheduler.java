package dev.mqttdq.simulation;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs any number of loops on one thread in virtual time. The seed decides which of the runnable loops goes next. */
final class Scheduler {

    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");
    /** Far more than any real burst of work, so reaching it means a busy loop. */
    private static final int MAX_STEPS_PER_INSTANT = 500_000;

    private final Random random;
    private final List<SimulatedLoop> loops = new ArrayList<>();
    private final List<SimulatedLoop> runnable = new ArrayList<>();
    /** Runs the brokers, the links and the schedule of faults. */
    private final SimulatedLoop world;

    private @Nullable SimulatedLoop current;
    private @Nullable Throwable failure;
    private long now;
    private int stepsAtThisInstant;

    Scheduler(Random random) {
        this.random = random;
        world = newLoop();
    }

    long nanoTime() {
        return now;
    }

    InstantSource clock() {
        return () -> EPOCH.plusNanos(now);
    }

    SimulatedLoop newLoop() {
        SimulatedLoop loop = new SimulatedLoop(this);
        loops.add(loop);
        return loop;
    }

    /** Its pending tasks never run. */
    void remove(SimulatedLoop loop) {
        loops.remove(loop);
    }

    boolean isCurrent(SimulatedLoop loop) {
        return current == loop;
    }

    /** Runs a task of the outside world. Tasks that are due at the same time keep their order. */
    void after(Duration delay, Runnable task) {
        world.schedule(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | AssertionError e) {
                        fail(e);
                    }
                },
                delay.toNanos(),
                TimeUnit.NANOSECONDS);
    }

    /** Ends the run after the current step. Production code would catch and log an exception thrown into it. */
    void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
    }

    /**
     * Returns whether the condition became true within the limit. A task that blocks in production calls this
     * recursively.
     */
    boolean runUntil(BooleanSupplier condition, Duration limit) {
        long deadline = now + limit.toNanos();
        SimulatedLoop caller = current;
        if (caller != null) {
            caller.setBlocked(true);
        }
        try {
            while (!condition.getAsBoolean()) {
                if (failure != null) {
                    throw new AssertionError(failure.getMessage(), failure);
                }
                if (!step(deadline)) {
                    return false;
                }
            }
            return true;
        } finally {
            current = caller;
            if (caller != null) {
                caller.setBlocked(false);
            }
        }
    }

    private boolean step(long deadline) {
        long next = Long.MAX_VALUE;
        runnable.clear();
        for (SimulatedLoop loop : loops) {
            long due = loop.nextDue();
            next = Math.min(next, due);
            if (due <= now) {
                runnable.add(loop);
            }
        }
        if (runnable.isEmpty()) {
            now = Math.max(now, Math.min(next, deadline));
            stepsAtThisInstant = 0;
            return next <= deadline;
        }
        if (++stepsAtThisInstant > MAX_STEPS_PER_INSTANT) {
            throw new AssertionError("busy loop: tasks keep running while no time passes");
        }
        SimulatedLoop chosen = runnable.get(random.nextInt(runnable.size()));
        current = chosen;
        try {
            chosen.runNext();
        } catch (SimulatedPlatform.ProcessEnded e) {
            // Any other blocked call of that process, further down the stack, notices by itself.
            current = null;
        }
        return true;
    }
}
