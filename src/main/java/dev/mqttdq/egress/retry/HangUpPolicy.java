package dev.mqttdq.egress.retry;

import dev.mqttdq.egress.retry.PublishFailure.Kind;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for one bridge when closed connections point to a message, and when a {@link HangUp} becomes a dead letter. A
 * close is never proof, so a message is suspected late, and the suspicion ends early. {@link RetryTurns} paces the
 * retries. Thread-safe; times are monotonic nanoseconds.
 *
 * <p>At the end of a connection, a sender calls {@link #closed}, then {@link #suspicion}, and {@link #hungUp} if a
 * suspect or a retry was alone in flight. It calls {@link #accepted} for each acknowledgement, and then
 * {@link #retryAccepted} if that was for a retry.
 */
public final class HangUpPolicy {

    private static final Logger log = LoggerFactory.getLogger(HangUpPolicy.class);

    private static final long TRANSIENT_NANOS = Duration.ofMinutes(1).toNanos();

    /** An idle connection that ends sooner than this could not have delivered any message. */
    private static final Duration USABLE_LIFETIME = Duration.ofSeconds(5);

    /** What a close says about the messages that were in flight. */
    public enum Suspicion {
        /** A bad link explains it. The messages are resent with the normal window. */
        NONE,
        /** The same although it repeats, because the remote has recently accepted a message that had hung up. */
        TRANSIENT,
        /** Several messages are sent one at a time, and a single one parks its topic. */
        SUSPECTED
    }

    /**
     * A message that was alone in flight at the end of a connection.
     *
     * @param earlier the last hang-up on its topic; null for none
     * @param defective whether the remote has named a defect of the message
     */
    public record Attempt(
            long offset, OutboundPublish publish, @Nullable HangUp earlier, RemoteException cause, boolean defective) {}

    /** @param hangUp replaces the earlier one of the topic */
    public record Decision(Kind kind, HangUp hangUp) {}

    private final String bridge;
    private final BackOff delays;
    private final RetryTurns turns;

    private long transientUntilNanos;

    /** The last recovery or outage, at which every {@code hang_up_timeout_s} began again. */
    private long restartedAtNanos;

    private long acceptedAtNanos;
    private long timedOutAtNanos;

    /** The dead letters of {@code hang_up_timeout_s} since the last acknowledgement. */
    private int timeoutsInARow;

    /** Null once the remote has accepted a later message, which lets a healthy bridge skip the lock. */
    private volatile @Nullable HangUp lastHangUp;

    public HangUpPolicy(String bridge, BackOff delays, long now) {
        this.bridge = bridge;
        this.delays = delays;
        turns = new RetryTurns(now);
        transientUntilNanos = now;
        restartedAtNanos = now;
        acceptedAtNanos = now;
    }

    public RetryTurns turns() {
        return turns;
    }

    public void closed(RemoteException cause, long now) {
        Disconnect facts = cause.disconnect();
        if (cause.isBrokerFault()) {
            outage(now);
        } else if (facts != null && facts.publishes() == 0 && facts.lifetime().compareTo(USABLE_LIFETIME) < 0) {
            outage(now);
            // The link fails without any message, so a retry has its best chance at the start of the next connection.
            turns.release(now);
        }
    }

    /** The remote could not have accepted any message, so each timeout begins again. */
    public synchronized void outage(long now) {
        restartedAtNanos = now;
    }

    /** @param closes the highest number of closes at which one of the messages was in flight, including this one */
    public synchronized Suspicion suspicion(int closes, RemoteException cause, long now) {
        if (ReasonCodes.namesDefect(cause.code())) {
            return Suspicion.SUSPECTED;
        }
        if (closes < Disconnect.CLOSES_FOR_SUSPICION) {
            return Suspicion.NONE;
        }
        return areClosesTransient(now) ? Suspicion.TRANSIENT : Suspicion.SUSPECTED;
    }

    public synchronized boolean areClosesTransient(long now) {
        return now - transientUntilNanos < 0;
    }

    /** @param timeout {@code hang_up_timeout_s} */
    public synchronized Decision hungUp(Attempt attempt, Duration timeout, boolean keepsDeadLetters, long now) {
        HangUp earlier = attempt.earlier();
        boolean byRemote = attempt.cause().isHangUp();
        long since = byRemote && earlier != null && earlier.offset() == attempt.offset() && isUninterrupted(earlier)
                ? earlier.sinceNanos()
                : now;
        long untilTimeout = nanosUntilTimeout(since, timeout, keepsDeadLetters, now);
        if (untilTimeout <= 0) {
            timeoutsInARow++;
            timedOutAtNanos = now;
        }
        Kind kind = Kind.POISON;
        int count = 0;
        long retryAt = now;
        if (!attempt.defective() && untilTimeout > 0) {
            kind = Kind.INTERRUPTED_ALONE;
            count = earlier == null ? 1 : earlier.count() + 1;
            retryAt += Math.min(delays.after(count).toNanos(), untilTimeout);
        }
        HangUp hangUp = new HangUp(attempt.offset(), count, since, now, retryAt, byRemote, describe(attempt.publish()));
        lastHangUp = hangUp;
        turns.hungUp(earlier != null, now);
        log.debug("{}: {} after {} ({})", bridge, kind, hangUp, attempt.cause().getMessage());
        return new Decision(kind, hangUp);
    }

    private boolean isUninterrupted(HangUp earlier) {
        return earlier.byRemote() && earlier.sinceNanos() - restartedAtNanos > 0;
    }

    /** The wait doubles while nothing is accepted, so that a remote that refuses everything costs few dead letters. */
    private long nanosUntilTimeout(long sinceNanos, Duration timeout, boolean keepsDeadLetters, long now) {
        // Without dead letters a wrong guess destroys a message, so the remote must accept others if there are any.
        boolean singledOut = timeoutsInARow == 0 && (acceptedAtNanos - sinceNanos > 0 || turns.parkedTopics() <= 1);
        if (timeout.isZero() || !(keepsDeadLetters || singledOut)) {
            return Long.MAX_VALUE;
        }
        long own = sinceNanos + timeout.toNanos() - now;
        return timeoutsInARow == 0
                ? own
                : Math.max(own, timedOutAtNanos + (timeout.toNanos() << (timeoutsInARow - 1)) - now);
    }

    private static String describe(OutboundPublish sent) {
        return "the connection fails after publishing to %s (%d bytes, QoS %d%s); the message is retried%s"
                .formatted(
                        Printable.of(sent.topic()),
                        sent.payload().length,
                        sent.qos().value(),
                        sent.retain() ? ", retained" : "",
                        PublishFailure.poisonHint(sent));
    }

    /** The remote has acknowledged a message. Only one that was sent after the last hang-up says anything new. */
    public void accepted(long sentAtNanos) {
        if (lastHangUp == null) {
            return;
        }
        synchronized (this) {
            HangUp last = lastHangUp;
            if (last != null && sentAtNanos - last.lastNanos() > 0) {
                lastHangUp = null;
                acceptedAtNanos = sentAtNanos;
                if (timeoutsInARow > 0) {
                    // Other timeouts have only waited for this acknowledgement.
                    turns.endBackOff(sentAtNanos);
                }
                timeoutsInARow = 0;
                turns.accepted();
            }
        }
    }

    /** The remote has acknowledged a retry. That is a <em>recovery</em> if it was the very message that had hung up. */
    public synchronized void retryAccepted(HangUp hangUp, long offset, long now) {
        turns.endTurn(now);
        if (hangUp.byRemote() && hangUp.offset() == offset) {
            log.debug("{}: the remote has accepted a message after a hang-up; releasing the parked topics", bridge);
            transientUntilNanos = now + TRANSIENT_NANOS;
            restartedAtNanos = now;
            turns.release(now);
        }
    }
}
