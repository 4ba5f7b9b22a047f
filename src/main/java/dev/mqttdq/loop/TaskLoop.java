package dev.mqttdq.loop;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/** Runs the tasks of one owner in order, and delayed ones when they are due. */
public interface TaskLoop {

    /** Runs a task soon. */
    void execute(Runnable task);

    /** Runs a task after a delay. */
    Future<?> schedule(Duration delay, Runnable task);

    /** Runs a task after each interval, counted from the end of its last run, even if that failed. */
    default void repeat(Duration interval, Runnable task) {
        schedule(interval, () -> repeatFromNow(interval, task));
    }

    /** Like {@link #repeat}, with the first run inline. Call it on the loop. */
    default void repeatFromNow(Duration interval, Runnable task) {
        try {
            task.run();
        } finally {
            repeat(interval, task);
        }
    }

    /** Tests a condition now and after each interval, and runs a task once it holds. Call it on the loop. */
    default void pollUntil(BooleanSupplier condition, Duration interval, Runnable then) {
        if (condition.getAsBoolean()) {
            then.run();
        } else {
            schedule(interval, () -> pollUntil(condition, interval, then));
        }
    }

    /** A monotonic clock, in nanoseconds. */
    long nanoTime();
}
