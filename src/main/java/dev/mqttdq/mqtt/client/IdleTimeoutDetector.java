package dev.mqttdq.mqtt.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Detects that a peer closes connections after a fixed time without traffic. Not thread-safe. */
final class IdleTimeoutDetector {

    private static final int CLOSES_FOR_TIMEOUT = 3;

    /** A client with the same ID that reconnects at once also causes regular closes. */
    private static final long SHORTEST = Duration.ofMillis(3_500).toNanos();

    /** A timer is precise, unlike the jittered back-off of a client with the same ID. */
    private static final long TOLERANCE = Duration.ofMillis(300).toNanos();

    private static final long VISIBLE = Duration.ofMinutes(5).toNanos();

    private long timeout;
    private long lastClose;
    private int closes;

    /** The peer has closed a connection without a reason. Returns whether an idle timeout explains that. */
    boolean closed(Duration idleTime, long now) {
        long idle = idleTime.toNanos();
        boolean matches = isRecent(now) && Math.abs(idle - timeout) <= Math.max(TOLERANCE, timeout / 50);
        if (!matches) {
            // The close of a busy connection does not refute a detected timeout.
            if (idle >= SHORTEST || timeout(now) == null) {
                timeout = idle;
                lastClose = now;
                closes = idle < SHORTEST ? 0 : 1;
            }
            return false;
        }
        // A restart of the broker closes several connections at once, which is one observation.
        if (now - lastClose >= timeout) {
            lastClose = now;
            closes = Math.min(closes + 1, CLOSES_FOR_TIMEOUT);
        }
        return closes == CLOSES_FOR_TIMEOUT;
    }

    private boolean isRecent(long now) {
        return closes > 0 && now - lastClose < timeout + VISIBLE;
    }

    /** Rounded to seconds; null unless it was detected and has closed a connection recently. */
    @Nullable
    Duration timeout(long now) {
        return closes == CLOSES_FOR_TIMEOUT && isRecent(now) ? Duration.ofSeconds(Math.round(timeout / 1e9)) : null;
    }
}
