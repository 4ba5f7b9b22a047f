package dev.mqttdq.egress.retry;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the evidence against the suspected poison messages of one bridge, and reports when it has reached
 * {@code hang_up_timeout_s}. A <i>hang-up</i> is the end of a connection while such a message was alone in flight; its
 * topic is then <i>parked</i> until a retry. Evidence only accumulates, until the message is accepted. Time counts only
 * while the link works. Thread-safe; times are monotonic nanoseconds.
 */
public final class HangUpEvidence {

    private static final Logger log = LoggerFactory.getLogger(HangUpEvidence.class);

    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    /** A connection that lasts this long could have delivered a message. */
    private static final long USABLE_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long JITTER_NANOS = Duration.ofMillis(250).toNanos();

    /**
     * On an unstable link, a message must hang up this often before it is dead-lettered. Fewer attempts may all have
     * been interrupted by chance.
     */
    private static final int ATTEMPTS_IF_UNSTABLE = 10;

    /**
     * A message that was alone in flight at the end of a connection.
     *
     * @param earlier the last hang-up on its topic; null for none
     * @param defective whether the remote has named a defect of the message
     */
    public record Attempt(
            long offset,
            OutboundPublish publish,
            long sentAtNanos,
            @Nullable HangUp earlier,
            RemoteException cause,
            boolean defective) {}

    private final String bridge;
    private final BackOff delays;
    private final RetrySlots retrySlots;
    private final AcceptedTopics acceptedTopics;

    // The clock on which hang_up_timeout_s runs; it stops during outages. A volatile field lets a healthy bridge skip
    // the lock.
    private volatile boolean clockStopped;
    private boolean paused;
    private long stoppedAtNanos;
    private long excludedNanos;

    /**
     * When the link last seemed unstable: the remote accepted a message that had hung up, or an idle connection closed
     * early.
     */
    private long unstableAtNanos;

    private long recoveredAtNanos;
    private long acceptedAtNanos;
    private long timedOutAtNanos;
    private long longestAttemptNanos;

    /** The number of messages that {@code hang_up_timeout_s} has dead-lettered since the last acknowledgement. */
    private int timeoutsInARow;

    /** The latest hang-up; null once the remote has accepted a later message. */
    private volatile @Nullable HangUp lastHangUp;

    public HangUpEvidence(String bridge, BackOff delays, long now) {
        this.bridge = bridge;
        this.delays = delays;
        retrySlots = new RetrySlots(now);
        acceptedTopics = new AcceptedTopics(now);
        recoveredAtNanos = now - MINUTE_NANOS;
        unstableAtNanos = recoveredAtNanos;
        acceptedAtNanos = now;
    }

    public RetrySlots retrySlots() {
        return retrySlots;
    }

    public AcceptedTopics acceptedTopics() {
        return acceptedTopics;
    }

    /** Call it at the end of each accepted connection, before {@link #hungUp}. */
    public synchronized void closed(RemoteException cause, long now) {
        Disconnect facts = cause.disconnect();
        long lifetime = facts == null ? 0 : facts.lifetime().toNanos();
        // A connection also counts as working if it has lasted far longer than any attempt with a single message,
        // because it had the time for an acknowledgement.
        boolean usable = lifetime >= Math.min(USABLE_NANOS, longestAttemptNanos * 3 / 2 + JITTER_NANOS);
        boolean cutWhileIdle = facts != null && facts.publishes() == 0 && lifetime < USABLE_NANOS;
        if (usable) {
            startClock(now - lifetime);
        }
        if (cause.isBrokerFault() || (cutWhileIdle && !usable)) {
            outage(now);
        }
        if (cutWhileIdle && !cause.isBrokerFault()) {
            unstableAtNanos = now;
            // The link fails without any message, so a retry has its best chance at the start of the next connection.
            retrySlots.release(now);
        }
    }

    /** Stops the timeouts until the link works again, because the remote could not have accepted any message. */
    public synchronized void outage(long now) {
        if (!clockStopped) {
            clockStopped = true;
            stoppedAtNanos = now;
        }
    }

    /** The timeouts also pause while an operator has paused the bridge. */
    public synchronized void pause(boolean paused, long now) {
        this.paused = paused;
        outage(now);
        startClock(now);
        // The parked topics are retried at once, because an operator may have deleted a poison message meanwhile.
        retrySlots.release(now);
    }

    private void startClock(long at) {
        if (clockStopped && !paused) {
            clockStopped = false;
            long gap = Math.max(0, at - stoppedAtNanos);
            // On a link that was unstable within the last minute, a gap of up to a minute counts as working time.
            if (gap > MINUTE_NANOS || at - unstableAtNanos >= MINUTE_NANOS) {
                excludedNanos += gap;
            }
        }
    }

    /** Whether the remote has accepted a message after its hang-up within the last minute. */
    public synchronized boolean hasRecentRecovery(long now) {
        return now - recoveredAtNanos < MINUTE_NANOS;
    }

    /** Returns the topic's new hang-up, which may be {@linkplain HangUp#isConclusive conclusive}. */
    public synchronized HangUp hungUp(Attempt attempt, Duration timeout, boolean keepsDeadLetters, long now) {
        HangUp earlier = attempt.earlier();
        boolean byRemote = attempt.cause().isHangUp();
        long clock = (clockStopped ? stoppedAtNanos : now) - excludedNanos;
        HangUp.Evidence evidence = earlier == null || earlier.offset() != attempt.offset()
                ? new HangUp.Evidence(now, 0, clock, 0)
                : earlier.evidence();
        evidence = evidence.plus(byRemote, earlier, clock, now);
        longestAttemptNanos =
                Math.max(retrySlots.parkedTopics() == 0 ? 0 : longestAttemptNanos, now - attempt.sentAtNanos());
        long untilTimeout = byRemote ? nanosUntilTimeout(evidence, timeout, keepsDeadLetters, now) : Long.MAX_VALUE;
        if (untilTimeout <= 0) {
            timeoutsInARow++;
            timedOutAtNanos = now;
        }
        int count = 0;
        long retryAt = now;
        if (!attempt.defective() && untilTimeout > 0) {
            count = earlier == null ? 1 : earlier.count() + 1;
            retryAt += Math.min(delays.after(count).toNanos(), untilTimeout);
        }
        HangUp hangUp = new HangUp(
                attempt.offset(),
                count,
                evidence,
                now,
                retryAt,
                attempt.defective() ? Long.MAX_VALUE : untilTimeout,
                byRemote,
                describe(attempt.publish()));
        lastHangUp = hangUp;
        retrySlots.hungUp(earlier, now);
        log.debug("{}: {} ({})", bridge, hangUp, attempt.cause().getMessage());
        return hangUp;
    }

    /**
     * The time until {@code hang_up_timeout_s} dead-letters the message. It doubles with each such dead letter until
     * the remote accepts a message, so that a remote that refuses everything causes few of them.
     */
    private long nanosUntilTimeout(HangUp.Evidence evidence, Duration timeout, boolean keepsDeadLetters, long now) {
        // Without dead letters, a wrong guess loses the message. It must then be the only one that fails: the remote
        // has accepted another since, or no other topic is parked.
        boolean onlyFailure =
                timeoutsInARow == 0 && (acceptedAtNanos - evidence.firstNanos() > 0 || retrySlots.parkedTopics() <= 1);
        if (timeout.isZero() || !(keepsDeadLetters || onlyFailure)) {
            return Long.MAX_VALUE;
        }
        long own = timeout.toNanos() - evidence.failingNanos();
        if (unstableAtNanos - evidence.firstNanos() > 0 && evidence.attempts() < ATTEMPTS_IF_UNSTABLE) {
            own = Math.max(own, 1);
        }
        return timeoutsInARow == 0
                ? own
                : Math.max(own, timedOutAtNanos + (timeout.toNanos() << (timeoutsInARow - 1)) - now);
    }

    private static String describe(OutboundPublish sent) {
        return String.format(
                Locale.ROOT,
                "the connection fails after publishing to %s (%d bytes, QoS %d%s); the message is retried%s",
                Printable.of(sent.topic()),
                sent.payload().length,
                sent.qos().value(),
                sent.retain() ? ", retained" : "",
                PublishFailure.poisonHint(sent));
    }

    /**
     * Records that the remote has acknowledged a message. Only a message that was sent after the last hang-up shows
     * that the remote works.
     */
    public void accepted(long sentAtNanos) {
        if (lastHangUp == null && !clockStopped) {
            return;
        }
        synchronized (this) {
            startClock(sentAtNanos);
            HangUp last = lastHangUp;
            if (last != null && sentAtNanos - last.lastNanos() > 0) {
                lastHangUp = null;
                acceptedAtNanos = sentAtNanos;
                if (timeoutsInARow > 0) {
                    // The timeouts of other messages were extended until this acknowledgement, so they may have
                    // expired.
                    retrySlots.endBackOff(sentAtNanos);
                }
                timeoutsInARow = 0;
                retrySlots.accepted();
            }
        }
    }

    /**
     * Records that the remote has acknowledged a retry. If it was the same message that had hung up, that is a
     * <em>recovery</em>: it shows that the closes were transient.
     */
    public synchronized void retryAccepted(HangUp hangUp, long offset, long now) {
        retrySlots.endSlot(now);
        if (hangUp.byRemote() && hangUp.offset() == offset) {
            log.debug("{}: the remote has accepted a message after a hang-up; releasing the parked topics", bridge);
            recoveredAtNanos = now;
            unstableAtNanos = now;
            retrySlots.release(now);
        }
    }
}
