package dev.mqttdq.egress.flow;

import dev.mqttdq.loop.RateLimit;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Slows a bridge down for a remote that closes the connection above some message rate, without saying so.
 *
 * <p>The evidence is a message on which the remote closed the connection repeatedly, and which it then accepted. From then on, each
 * close is followed by a pause in which the quota can recover, so that no message looks like a poison message. If closes recur, the
 * bridge also keeps below the rate that it reached between them. Thread-safe; times are monotonic nanoseconds.
 */
public final class RemoteQuota {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long MIN_PAUSE = 10 * SECOND;
    private static final long MAX_PAUSE = 60 * SECOND;

    /** This long after it has learned a rate, the bridge tries its full rate again. */
    private static final long PACE_EXPIRY = Duration.ofMinutes(10).toNanos();

    private static final long EVIDENCE_EXPIRY = Duration.ofHours(1).toNanos();

    /** Fewer acknowledgements between two closes say nothing about a rate. */
    private static final int MIN_SAMPLE = 10;

    private static final double MARGIN = 0.8;

    /** Lets a bridge without a quota skip the lock. */
    private volatile boolean suspected;

    private long evidenceAt;
    private long pause;
    private long pausedUntil;
    private long cycleStart;
    private long acceptedInCycle;
    private long acceptedInLastCycle;
    private double rate;
    private long pacedAt;
    private @Nullable RateLimit pace;

    /** @param refusedFor from the first close until the remote accepted the message */
    public synchronized void refusedTemporarily(long refusedFor, long now) {
        if (!isSuspected(now)) {
            pause = 0;
            pausedUntil = now;
            cycleStart = now;
            acceptedInCycle = 1;
        }
        pause = Math.min(MAX_PAUSE, Math.max(Math.max(MIN_PAUSE, pause), refusedFor));
        evidenceAt = now;
        suspected = true;
    }

    public boolean isSuspected(long now) {
        if (!suspected) {
            return false;
        }
        synchronized (this) {
            suspected = now - evidenceAt < EVIDENCE_EXPIRY;
            if (!suspected || now - pacedAt >= PACE_EXPIRY) {
                pace = null;
            }
            return suspected;
        }
    }

    /** A poison message is the better explanation for the closes. */
    public synchronized void dismiss() {
        suspected = false;
        pace = null;
    }

    public void accepted() {
        if (suspected) {
            synchronized (this) {
                acceptedInCycle++;
            }
        }
    }

    /** The remote has closed a connection with messages in flight. */
    public synchronized void closed(long now) {
        if (!isSuspected(now) || now - pausedUntil < 0) {
            return;
        }
        // The last pause has not helped, and nothing has used the quota since. Another would only delay a poison
        // search.
        if (pace == null && acceptedInCycle == 0) {
            return;
        }
        pausedUntil = now + pause;
        // A quota admits about the same number each time, and a failing link does not.
        if (acceptedInCycle >= MIN_SAMPLE && Math.abs(acceptedInCycle - acceptedInLastCycle) <= acceptedInCycle / 4) {
            rate = MARGIN * acceptedInCycle * SECOND / (pausedUntil - cycleStart);
            pace = new RateLimit(rate);
            pacedAt = now;
        }
        cycleStart = pausedUntil;
        acceptedInLastCycle = acceptedInCycle;
        acceptedInCycle = 0;
    }

    /** Takes a permit for one message and returns 0, or returns the nanoseconds until there is one. */
    long acquire(long now) {
        if (!isSuspected(now)) {
            return 0;
        }
        synchronized (this) {
            return now - pausedUntil < 0
                    ? pausedUntil - now
                    : pace == null ? 0 : pace.acquire(now).toNanos();
        }
    }

    /** For the status; null unless the bridge is slowed down. */
    public @Nullable String problem(long now) {
        if (!isSuspected(now)) {
            return null;
        }
        synchronized (this) {
            if (pace == null && now - pausedUntil < 0) {
                return "the remote appears to close the connection above some message rate, so the bridge pauses for "
                        + Duration.ofNanos(pause).toSeconds()
                        + " s after each close; set max_publish_rate to the remote's limit";
            }
            return pace == null
                    ? null
                    : String.format(
                            Locale.ROOT,
                            "the remote appears to close the connection above some message rate, so the bridge publishes at most %.1f"
                                    + " messages/s; set max_publish_rate to the remote's limit",
                            rate);
        }
    }
}
