package dev.mqttdq.loop;

import java.time.Duration;
import java.util.concurrent.Future;

/** Runs the tasks of one owner in order, and delayed ones when they are due. */
public interface TaskLoop {

    /** Runs a task soon. */
    void execute(Runnable task);

    /** Runs a task after a delay. */
    Future<?> schedule(Duration delay, Runnable task);

    /** A monotonic clock, in nanoseconds. */
    long nanoTime();
}
