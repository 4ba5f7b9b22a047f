package dev.mqttdq.loop;

import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** A task that runs only once for any number of requests that are made before it runs. Confined to its loop. */
public final class CoalescedTask {

    private final TaskLoop loop;
    private final Runnable task;
    private boolean queued;
    private @Nullable Future<?> timer;
    private long dueNanos;

    public CoalescedTask(TaskLoop loop, Runnable task) {
        this.loop = loop;
        this.task = task;
    }

    /** Runs the task after the loop's pending work. */
    public void runSoon() {
        if (!queued) {
            queued = true;
            loop.execute(() -> {
                queued = false;
                task.run();
            });
        }
    }

    /** Runs the task after this delay, unless it is already scheduled earlier. */
    public void runWithin(Duration delay) {
        long due = loop.nanoTime() + delay.toNanos();
        if (timer != null) {
            if (dueNanos - due <= 0) {
                return;
            }
            timer.cancel(false);
        }
        dueNanos = due;
        timer = loop.schedule(delay, () -> {
            timer = null;
            task.run();
        });
    }
}
