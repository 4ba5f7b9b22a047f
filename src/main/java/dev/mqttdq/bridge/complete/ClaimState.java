package dev.mqttdq.bridge.complete;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.status.Completeness;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The period and the doubts of a {@link DeliveryClaim}, in memory. Its times are those of the message clock, so a step
 * of the system clock moves them together with the arrival times of the messages. Thread-safe; no method blocks.
 */
final class ClaimState {

    private static final long NOT_BEGUN = Long.MIN_VALUE;

    /** Reported times are rounded down to seconds, so a period begins this long after the last message it excludes. */
    private static final long ROUNDING_MILLIS = 1_000;

    /** Headquarters remembers no older doubt, so it would only lengthen each status message. */
    private static final long DOUBT_MILLIS =
            Duration.ofDays(Completeness.MAX_AGE_DAYS).toMillis();

    private final InstantSource clock;
    private final Map<Doubt, Long> doubts = new EnumMap<>(Doubt.class);
    private long from = NOT_BEGUN;
    private long until;
    private Reason reason = Reason.UNKNOWN;

    /**
     * Whether {@link #from} was set while the system clock was behind. Until that clock is set, the period would seem
     * to begin too early, and could cover an earlier loss.
     */
    private boolean isMisdated;

    ClaimState(InstantSource clock) {
        this.clock = clock;
    }

    /** Continues a stored claim, unless it lies in the future, because the state of the message clock was lost. */
    synchronized void restore(ClaimFile.Content stored) {
        long now = clock.millis();
        if (stored.until() <= now) {
            from = stored.from();
            until = stored.until();
            reason = stored.reason();
            stored.doubts().forEach((doubt, millis) -> doubts.put(doubt, Math.min(millis, now)));
        }
    }

    /** Null if there is no period that could be continued after a restart. */
    synchronized ClaimFile.@Nullable Content toStore(String node, String queue) {
        return hasPeriod() ? new ClaimFile.Content(node, queue, from, until, reason, Map.copyOf(doubts)) : null;
    }

    /** Ends the period. The next one begins when the bridge is subscribed. */
    synchronized void end(Reason why) {
        from = NOT_BEGUN;
        reason = why;
    }

    /** Begins a period, unless there is one. */
    synchronized void begin() {
        if (from == NOT_BEGUN) {
            long now = clock.millis();
            from = reason == Reason.NEW ? now : now + ROUNDING_MILLIS;
            until = now;
            isMisdated = AgeClock.isBehind(clock);
        }
    }

    /** Makes the period begin after a lost message. */
    synchronized void exclude(long storedAtMillis, Reason why) {
        long now = clock.millis();
        // No unconfirmed message can be older than the period's end. If one seems so, its time is not to be trusted.
        long lostAt = storedAtMillis < until && storedAtMillis >= from ? now : Math.min(storedAtMillis, now);
        if (from == NOT_BEGUN) {
            reason = why;
        } else if (lostAt + ROUNDING_MILLIS > from) {
            from = lostAt + ROUNDING_MILLIS;
            reason = why;
            isMisdated = AgeClock.isBehind(clock);
        }
    }

    synchronized void extendTo(long millis) {
        until = Math.max(until, millis);
    }

    synchronized void doubt(Doubt doubt) {
        doubts.put(doubt, clock.millis());
    }

    private boolean hasPeriod() {
        return from != NOT_BEGUN && !(isMisdated && AgeClock.isBehind(clock));
    }

    /** Null if there is no period. */
    synchronized @Nullable Completeness report() {
        if (!hasPeriod()) {
            return null;
        }
        long oldest = clock.millis() - DOUBT_MILLIS;
        doubts.values().removeIf(millis -> millis < oldest);
        Map<Doubt, Instant> times = new EnumMap<>(Doubt.class);
        doubts.forEach((doubt, millis) -> times.put(doubt, systemTime(millis)));
        return new Completeness(systemTime(from), systemTime(until), reason, times);
    }

    private Instant systemTime(long millis) {
        return Instant.ofEpochMilli(AgeClock.originalTime(clock, millis)).truncatedTo(ChronoUnit.SECONDS);
    }
}
