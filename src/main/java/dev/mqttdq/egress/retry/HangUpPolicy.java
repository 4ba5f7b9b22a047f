package dev.mqttdq.egress.retry;

import dev.mqttdq.egress.retry.PublishFailure.Kind;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for one bridge when a {@link HangUp} is retried, and when it becomes a dead letter. A closed connection is
 * never proof against a message. A <em>recovery</em>, the acknowledgement of a message that had hung up, shows that
 * closes are transient. Thread-safe; times are monotonic nanoseconds.
 */
public final class HangUpPolicy {
    public static final String PACING =
            "the remote has accepted a message on which the connection had closed, so the bridge"
                    + " pauses for 5 s after each close; if the remote limits the rate, set max_publish_rate";

    private static final Logger log = LoggerFactory.getLogger(HangUpPolicy.class);
    private static final long PACE_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long MIN_RECONNECT_NANOS = Duration.ofMillis(250).toNanos();
    private static final int QUICK_RECONNECTS = 8;

    /** The delays grow by these steps with each hang-up, while the remote accepts nothing. */
    private static final long RECONNECT_STEP_NANOS = Duration.ofMillis(5).toNanos();

    private static final long RETRY_STEP_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * A message that was alone in flight at the end of a connection.
     *
     * @param earlier the last hang-up on its topic; null for none
     * @param proven whether the remote has named a defect of the message
     */
    public record Attempt(
            long offset, OutboundPublish publish, @Nullable HangUp earlier, RemoteException cause, boolean proven) {}

    /** @param hangUp replaces the earlier one of the topic */
    public record Decision(Kind kind, HangUp hangUp) {}

    private final String bridge;
    private final BackOff delays;

    /** The senders that wait for a retry, in the order of their turns. */
    private final Set<Object> turns = new LinkedHashSet<>();

    private int parkedTopics;
    private long nextRetryNanos;
    private long recoveredAtNanos;
    private long releasedAtNanos;
    private long outageAtNanos;
    private long acceptedAtNanos;
    private long hungUpAtNanos;
    private long timedOutAtNanos;
    private boolean acceptedSinceTimeout = true;
    private boolean drainsFormerPartitions;

    /** Since the last acknowledgement. If several messages fail, the remote is at fault, and no attempt counts. */
    private int hangUpsInARow;

    private int messagesInARow;

    /** This and the next let a healthy bridge skip the lock. */
    private volatile boolean awaitsAcceptance;

    private volatile long pausedUntilNanos;

    public HangUpPolicy(String bridge, BackOff delays, long now) {
        this.bridge = bridge;
        this.delays = delays;
        long longAgo = now - MINUTE_NANOS;
        nextRetryNanos = longAgo;
        recoveredAtNanos = longAgo;
        releasedAtNanos = longAgo;
        outageAtNanos = longAgo;
        acceptedAtNanos = longAgo;
        hungUpAtNanos = longAgo;
        pausedUntilNanos = longAgo;
    }

    /** @param timeout {@code hang_up_timeout_s} */
    public synchronized Decision hungUp(Attempt attempt, Duration timeout, long now) {
        HangUp earlier = attempt.earlier();
        boolean byRemote = attempt.cause().isHangUp();
        long since = earlier != null && earlier.offset() == attempt.offset() && byRemote && isUninterrupted(earlier)
                ? earlier.sinceNanos()
                : now;
        boolean timedOut = !timeout.isZero() && now - since >= timeout.toNanos() && mayTimeOut(since, timeout, now);
        if (messagesInARow == 0 || earlier == null || earlier.lastNanos() != hungUpAtNanos) {
            messagesInARow++;
        }
        hangUpsInARow++;
        hungUpAtNanos = now;
        awaitsAcceptance = true;
        if (timedOut) {
            acceptedSinceTimeout = false;
            timedOutAtNanos = now;
        }
        if (earlier != null) {
            postponeRetries(now);
        }

        int count = earlier == null ? 1 : earlier.count() + 1;
        long delay = delays.after(count).toNanos();
        long untilTimeout = since + timeout.toNanos() - now;
        Kind kind = messagesInARow > 1 ? Kind.INTERRUPTED : Kind.INTERRUPTED_ALONE;
        if (attempt.proven() || timedOut) {
            kind = Kind.POISON;
            count = 0;
            delay = 0;
        } else if (untilTimeout > 0) {
            delay = Math.min(delay, untilTimeout);
        }
        HangUp hangUp =
                new HangUp(attempt.offset(), count, since, now, now + delay, byRemote, describe(attempt.publish()));
        log.debug("{}: {} after {} ({})", bridge, kind, hangUp, attempt.cause().getMessage());
        return new Decision(kind, hangUp);
    }

    /** Keeps a remote that refuses everything from turning the backlog into dead letters. */
    private boolean mayTimeOut(long sinceNanos, Duration timeout, long now) {
        if (drainsFormerPartitions) {
            // All new messages wait for these, so an acknowledgement may never come.
            return acceptedSinceTimeout || now - timedOutAtNanos >= timeout.toNanos();
        }
        return acceptedSinceTimeout && (acceptedAtNanos - sinceNanos > 0 || parkedTopics <= 1);
    }

    public synchronized void setDrainsFormerPartitions(boolean drains) {
        drainsFormerPartitions = drains;
    }

    private boolean isUninterrupted(HangUp earlier) {
        return earlier.byRemote()
                && earlier.sinceNanos() - recoveredAtNanos > 0
                && earlier.sinceNanos() - outageAtNanos > 0;
    }

    private String describe(OutboundPublish sent) {
        return "the connection fails after publishing to %s (%d bytes, QoS %d%s); %s%s"
                .formatted(
                        Printable.of(sent.topic()),
                        sent.payload().length,
                        sent.qos().value(),
                        sent.retain() ? ", retained" : "",
                        messagesInARow > 1 ? "other messages fail too, so all are kept" : "the message is retried",
                        PublishFailure.poisonHint(sent));
    }

    /** The remote has acknowledged a message. Only one that was sent after the last hang-up says anything new. */
    public void accepted(long sentAtNanos) {
        if (awaitsAcceptance) {
            synchronized (this) {
                if (sentAtNanos - hungUpAtNanos > 0) {
                    awaitsAcceptance = false;
                    acceptedAtNanos = sentAtNanos;
                    acceptedSinceTimeout = true;
                    hangUpsInARow = 0;
                    messagesInARow = 0;
                }
            }
        }
    }

    /**
     * The remote has acknowledged the retry of a parked topic, which may be a later message than the one that hung up.
     */
    public synchronized void retryAccepted(HangUp hangUp, long offset, long now) {
        nextRetryNanos = now;
        if (hangUp.byRemote() && hangUp.offset() == offset) {
            recovered(now);
        }
    }

    public synchronized void recovered(long now) {
        log.debug("{}: the remote has accepted a message after a hang-up; releasing the parked topics", bridge);
        recoveredAtNanos = now;
        release(now);
    }

    /** The failures of a dead letter no longer keep the attempts of the next message from counting. */
    public synchronized void deadLettered() {
        messagesInARow = 0;
    }

    /** Ends the back-off of all parked topics. */
    public synchronized void release(long now) {
        releasedAtNanos = now;
        nextRetryNanos = now;
    }

    /** The remote could not have accepted any message, so each timeout begins again. */
    public synchronized void outage(long now) {
        outageAtNanos = now;
    }

    public synchronized boolean areClosesTransient(long now) {
        return now - recoveredAtNanos < MINUTE_NANOS;
    }

    /** Call it for every connection that ends, before {@link #hungUp}. */
    public synchronized void closed(RemoteException cause, long now) {
        Disconnect facts = cause.disconnect();
        if (cause.isBrokerFault()
                || (facts != null && facts.publishes() == 0 && facts.lifetime().toNanos() < PACE_NANOS)) {
            outage(now);
        } else if (cause.isHangUp() && facts != null && facts.ownPublishes() > 0 && areClosesTransient(now)) {
            log.debug("{}: pausing after a close, because closes are transient", bridge);
            pausedUntilNanos = now + PACE_NANOS;
        }
    }

    /** Zero or less unless the bridge pauses. */
    public long pauseNanos(long now) {
        return pausedUntilNanos - now;
    }

    /** Other topics wait for the connection, so this replaces its back-off after a hang-up. */
    public synchronized Duration reconnectDelay() {
        long shortest = hangUpsInARow <= QUICK_RECONNECTS ? MIN_RECONNECT_NANOS : 2 * MIN_RECONNECT_NANOS;
        return Duration.ofNanos(Math.min(PACE_NANOS, Math.max(shortest, hangUpsInARow * RECONNECT_STEP_NANOS)));
    }

    /** Leaves the other topics some time before a retry may close the connection again. A pause does that by itself. */
    public synchronized void postponeRetries(long now) {
        if (!areClosesTransient(now)) {
            nextRetryNanos = now + Math.min(MINUTE_NANOS, Math.max(PACE_NANOS, hangUpsInARow * RETRY_STEP_NANOS));
        }
    }

    /**
     * Chooses what a sender retries now; null for nothing. A sender with a retry that is due keeps its place in the
     * line until it gets its turn or calls {@link #leave}.
     */
    public synchronized <T> @Nullable T nextRetry(Object sender, Map<T, HangUp> parked, long now) {
        if (now - nextRetryNanos < 0 && turns.contains(sender)) {
            return null;
        }
        T due = parked.entrySet().stream()
                .filter(entry -> now - entry.getValue().retryAtNanos() >= 0
                        || releasedAtNanos - entry.getValue().lastNanos() > 0)
                .min(Map.Entry.comparingByValue(HangUp.RETRY_ORDER))
                .map(Map.Entry::getKey)
                .orElse(null);
        if (due != null && !areClosesTransient(now)) {
            turns.add(sender);
            if (now - nextRetryNanos < 0 || !turns.iterator().next().equals(sender)) {
                return null;
            }
            postponeRetries(now);
        }
        leave(sender);
        return due;
    }

    public synchronized void leave(Object sender) {
        turns.remove(sender);
    }

    /** The number of parked topics has changed by this much. */
    public synchronized void countParked(int change) {
        parkedTopics += change;
    }
}
