package dev.mqttdq.loop;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;

/**
 * Rate-limits a warning that may occur with every message. It is logged the first time, and then as a summary at
 * intervals that grow from five seconds to an hour. After five minutes without a repetition, the fault counts as ended,
 * and any repetitions that are still suppressed are logged. Thread-safe.
 */
public final class RepeatedWarning {

    /** The name of the threads that log suppressed repetitions. */
    static final String LATE_THREAD = "late-warning";

    private static final long FIRST_INTERVAL = Duration.ofSeconds(5).toNanos();
    private static final long MAX_INTERVAL = Duration.ofHours(1).toNanos();
    private static final int GROWTH = 4;
    private static final long QUIET = Duration.ofMinutes(5).toNanos();
    private static final Runnable NOTHING = () -> {};
    private static final Executor A_MINUTE_LATER =
            CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES, task -> new Thread(task, LATE_THREAD).start());

    private final LongSupplier nanoTime;
    private final Executor later;
    private final LongConsumer ended;

    /** The minimum time from the last line to the next, in nanoseconds; 0 while there is no fault. */
    private long interval;

    private long loggedAt;
    private long occurredAt;
    private long total;
    private long unlogged;

    /** The most recent suppressed line. */
    private @Nullable LongConsumer kept;

    private boolean polling;

    /** @param nanoTime a monotonic clock */
    public RepeatedWarning(LongSupplier nanoTime) {
        this(nanoTime, total -> {});
    }

    /** @param ended logs the end of the fault, with its total number of events */
    public RepeatedWarning(LongSupplier nanoTime, LongConsumer ended) {
        this(nanoTime, ended, A_MINUTE_LATER);
    }

    /** @param later runs a task after a minute */
    RepeatedWarning(LongSupplier nanoTime, LongConsumer ended, Executor later) {
        this.nanoTime = nanoTime;
        this.ended = ended;
        this.later = later;
    }

    /** Logs a warning that ends with the number of suppressed repetitions, or suppresses it. */
    public void warn(Logger log, String format, @Nullable Object... arguments) {
        warn(suppressed ->
                log.warn("{}{}", MessageFormatter.basicArrayFormat(format, arguments), suppressed(suppressed)));
    }

    /** Logs the line with the number of suppressed repetitions, or suppresses it. */
    public void warn(LongConsumer line) {
        warn(1, times -> line.accept(times - 1));
    }

    /** Like {@link #warn(LongConsumer)} for several events. The line gets the total since it was last logged. */
    public void warn(long times, LongConsumer line) {
        Runnable end;
        Runnable due;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            end = endIfQuiet(now);
            kept = line;
            unlogged += times;
            total += times;
            occurredAt = now;
            due = takeIfDue(now);
            if (!polling) {
                polling = true;
                pollLater();
            }
        }
        // Log outside the lock, because the code that writes a line may need the lock of the object that owns this
        // warning.
        end.run();
        due.run();
    }

    /** Whether a fault has ended, and all its lines are logged. */
    public synchronized boolean hasEnded() {
        return kept == null && isQuiet(nanoTime.getAsLong());
    }

    /**
     * Schedules the next check. The timer holds only a weak reference, so that it does not keep this warning and its
     * owner in memory once they are discarded.
     */
    private void pollLater() {
        WeakReference<RepeatedWarning> reference = new WeakReference<>(this);
        later.execute(() -> {
            RepeatedWarning warning = reference.get();
            if (warning != null) {
                warning.poll();
            }
        });
    }

    private void poll() {
        Runnable end;
        Runnable due;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            end = endIfQuiet(now);
            due = takeIfDue(now);
            polling = interval != 0;
            if (polling) {
                pollLater();
            }
        }
        end.run();
        due.run();
    }

    private Runnable takeIfDue(long now) {
        if (kept == null || (interval != 0 && now - loggedAt < interval)) {
            return NOTHING;
        }
        interval = interval == 0 ? FIRST_INTERVAL : Math.min(interval * GROWTH, MAX_INTERVAL);
        loggedAt = now;
        return takeKept();
    }

    private boolean isQuiet(long now) {
        return now - occurredAt >= QUIET;
    }

    private Runnable endIfQuiet(long now) {
        if (interval == 0 || !isQuiet(now)) {
            return NOTHING;
        }
        Runnable rest = takeKept();
        long events = total;
        interval = 0;
        total = 0;
        return () -> {
            rest.run();
            ended.accept(events);
        };
    }

    private Runnable takeKept() {
        LongConsumer line = kept;
        long times = unlogged;
        kept = null;
        unlogged = 0;
        return line == null ? NOTHING : () -> line.accept(times);
    }

    /** The suffix of a log line for this many suppressed repetitions; empty for none. */
    public static String suppressed(long count) {
        return count == 0 ? "" : " (" + count + " similar messages suppressed)";
    }
}
