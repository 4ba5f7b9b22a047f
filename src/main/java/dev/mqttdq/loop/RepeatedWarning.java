package dev.mqttdq.loop;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Logs a warning that may occur with every message at most once in five seconds. Suppressed repetitions are reported within a minute,
 * even if no further one occurs. Thread-safe.
 */
public final class RepeatedWarning {

    /** The name of the threads that log suppressed repetitions. */
    static final String LATE_THREAD = "late-warning";

    private static final long INTERVAL = Duration.ofSeconds(5).toNanos();
    private static final Executor A_MINUTE_LATER =
            CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES, task -> new Thread(task, LATE_THREAD).start());

    private final LongSupplier nanoTime;
    private final Executor later;
    private long last;
    private boolean said;
    private long unsaid;
    /** The most recent suppressed line. */
    private @Nullable LongConsumer kept;

    /** @param nanoTime a monotonic clock */
    public RepeatedWarning(LongSupplier nanoTime) {
        this(nanoTime, A_MINUTE_LATER);
    }

    /** @param later runs a task after a minute */
    RepeatedWarning(LongSupplier nanoTime, Executor later) {
        this.nanoTime = nanoTime;
        this.later = later;
    }

    /** Logs the line with the number of suppressed repetitions, or suppresses it. */
    public void warn(LongConsumer line) {
        warn(1, times -> line.accept(times - 1));
    }

    /** Like {@link #warn(LongConsumer)} for several events. The line gets the total since it was last logged. */
    public void warn(long times, LongConsumer line) {
        boolean first;
        synchronized (this) {
            first = kept == null;
            kept = line;
            unsaid += times;
        }
        if (!sayIfDue() && first) {
            later.execute(this::sayIfDue);
        }
    }

    private boolean sayIfDue() {
        LongConsumer line;
        long times;
        synchronized (this) {
            line = kept;
            if (line == null || said && nanoTime.getAsLong() - last < INTERVAL) {
                return false;
            }
            times = unsaid;
            kept = null;
            unsaid = 0;
            said = true;
            last = nanoTime.getAsLong();
        }
        line.accept(times);
        return true;
    }

    /** The suffix of a log line for this many suppressed repetitions; empty for none. */
    public static String suppressed(long count) {
        return count == 0 ? "" : " (" + count + " similar messages suppressed)";
    }
}
