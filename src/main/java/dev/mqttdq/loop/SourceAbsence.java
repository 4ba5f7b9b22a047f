package dev.mqttdq.loop;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long a bridge was disconnected from its source. A resumed session delivers the messages of that time at
 * once, and without this record they would look like live traffic. Thread-safe; times are monotonic nanoseconds.
 */
public final class SourceAbsence {

    /** A shorter absence is ignored, because its backlog is too small to need a limit on its sending rate. */
    private static final long MIN_ABSENCE_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long MIN_ARRIVAL_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long MAX_ARRIVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** An absence that has ended with a resumed session. */
    public record Resumption(long leftAtNanos, long resumedAtNanos) {

        /**
         * Whether the backlog of this absence may still be arriving. MQTT does not mark the end of a backlog, so it is
         * assumed to take a tenth of the absence, but between five seconds and a minute.
         */
        boolean mayBeArriving(long nowNanos) {
            long tenth = (resumedAtNanos - leftAtNanos) / 10;
            return nowNanos - resumedAtNanos < Math.min(MAX_ARRIVAL_NANOS, Math.max(MIN_ARRIVAL_NANOS, tenth));
        }
    }

    private boolean hasStarted;
    private boolean away;
    private long leftAtNanos;
    private volatile @Nullable Resumption last;

    /**
     * Records that the bridge has started, and is not connected yet.
     *
     * @param downtime the time before this process started in which no message was stored; it counts towards the
     *     absence only at the first start, not when the bridge is rebuilt
     */
    public synchronized void started(Duration downtime, long nowNanos) {
        disconnected(hasStarted ? nowNanos : nowNanos - downtime.toNanos());
        hasStarted = true;
    }

    public synchronized void disconnected(long nowNanos) {
        if (!away) {
            away = true;
            leftAtNanos = nowNanos;
        }
    }

    public synchronized void connected(boolean sessionPresent, long nowNanos) {
        if (away && sessionPresent && nowNanos - leftAtNanos >= MIN_ABSENCE_NANOS) {
            last = new Resumption(leftAtNanos, nowNanos);
        }
        away = false;
    }

    /** The absence whose backlog may still be arriving; null if there is none. */
    public @Nullable Resumption arriving(long nowNanos) {
        Resumption resumption = last;
        return resumption != null && resumption.mayBeArriving(nowNanos) ? resumption : null;
    }
}
