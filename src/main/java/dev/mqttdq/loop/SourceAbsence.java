package dev.mqttdq.loop;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How long a bridge was disconnected from its source. A resumed session delivers the messages of that time at once, and
 * they look like live traffic. Thread-safe; times are monotonic nanoseconds.
 */
public final class SourceAbsence {

    /** A shorter absence leaves no backlog worth pacing. */
    private static final long MIN_ABSENCE_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long MIN_ARRIVAL_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long MAX_ARRIVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /** An absence that has ended with a resumed session. */
    public record Resumption(long leftAtNanos, long resumedAtNanos) {

        /** MQTT does not mark the end of a backlog, so it is taken to arrive for a tenth of the absence. */
        boolean mayBeArriving(long nowNanos) {
            long tenth = (resumedAtNanos - leftAtNanos) / 10;
            return nowNanos - resumedAtNanos < Math.min(MAX_ARRIVAL_NANOS, Math.max(MIN_ARRIVAL_NANOS, tenth));
        }
    }

    private boolean hasStarted;
    private boolean away;
    private long leftAtNanos;
    private volatile @Nullable Resumption last;

    /** @param downtime the time before this process in which no message was stored; a rebuilt bridge ignores it */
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
