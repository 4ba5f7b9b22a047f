package dev.mqttdq.egress.poison;

import dev.mqttdq.egress.feed.Delivery;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.flow.RemoteQuota;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.mqtt.IsolationTurns;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Narrows repeated disconnects down to one message, by restricting what the {@code MessageSender} may send. Messages that were in flight
 * together become suspects of their feed, and are sent one at a time. One that then fails alone starts a search of the {@link PoisonDetector}. Belongs to the connector's loop; times are monotonic nanoseconds.
 */
public final class PoisonIsolation {

    /** A short restriction follows many an ordinary disconnect. */
    private static final long VISIBLE_AFTER = Duration.ofSeconds(5).toNanos();

    private static final DeliveryProblem RESTRICTED = new DeliveryProblem(
            DeliveryProblem.Cause.POISON_SUSPECTED,
            "the connection has closed with messages in flight, so they are sent one at a time to find out whether one is the cause");

    private final PartitionFeeds feeds;
    private final PoisonDetector detector;
    private final AtomicLong lastAcceptedOfBridge;
    private final RemoteQuota quota;
    private long lastAccepted;

    private List<ControlCandidate> candidates = List.of();
    private int borrowed;

    /** Whether a control was borrowed since the last disconnect. */
    private boolean borrowedOnConnection;

    /** Those of the current or last connection; null if that has no other users. */
    private @Nullable IsolationTurns turns;
    /** Whether the only message of this connector was in flight among those of other users at a close. */
    private boolean interruptedAmongOthers;
    /** Since when sending has been restricted without an outage; null if it is not. */
    private @Nullable Long restrictedSince;

    /** @param lastAcceptedOfBridge shared between connectors, because a message that any of them delivers serves as a control */
    public PoisonIsolation(PartitionFeeds feeds, AtomicLong lastAcceptedOfBridge, RemoteQuota quota, long now) {
        this.feeds = feeds;
        this.lastAcceptedOfBridge = lastAcceptedOfBridge;
        this.quota = quota;
        detector = new PoisonDetector(quota, new SharedTurn(), now);
        lastAccepted = now;
    }

    public boolean isSearching() {
        return detector.isSearching();
    }

    public boolean hasSuspects() {
        return feeds.any(PartitionFeed::hasSuspects);
    }

    /** Whether sending is restricted. */
    public boolean isActive() {
        return isSearching() || hasSuspects();
    }

    /** For the status; null unless publishing has failed repeatedly. */
    public @Nullable DeliveryProblem problem(long now) {
        String limited = quota.problem(now);
        String suspected = detector.problem();
        if (suspected != null) {
            return new DeliveryProblem(
                    DeliveryProblem.Cause.POISON_SUSPECTED, limited == null ? suspected : suspected + "; " + limited);
        }
        if (limited != null) {
            return new DeliveryProblem(DeliveryProblem.Cause.RATE_LIMITED, limited);
        }
        return restrictedSince != null && now - restrictedSince >= VISIBLE_AFTER && isActive() ? RESTRICTED : null;
    }

    public void connected(PublishingConnection connection, long now) {
        if (turns != null && turns != connection.isolationTurns()) {
            turns.leave(this, now);
        }
        turns = connection.isolationTurns();
        if (restrictedSince == null && isActive()) {
            restrictedSince = now;
        }
        borrowedOnConnection = false;
        detector.restartPass(now);
    }

    /** An outage explains the failures so far. A reconnect or session check of our own does not. */
    public void connectFailed(RemoteException reason, long now) {
        if (!reason.isOwnReconnect() && !reason.isFailedSessionCheck()) {
            restrictedSince = null;
            detector.reset(now);
        }
    }

    /** Offsets of the former partitions mean nothing in the new ones. */
    public void partitionsReplaced(long now) {
        candidates = List.of();
        detector.reset(now);
    }

    public void settingsChanged() {
        detector.retryNow();
    }

    /**
     * Decides how far the messages in flight are responsible for a disconnect. Only a message that was alone can be blamed. Of several,
     * each is sent alone next time if the failure looks repeatable.
     *
     * @param proven whether the remote had responded to a message on the connection
     * @param reconnectAfter receives the delay that replaces the connection back-off, if there is one; may be called later, on any thread
     */
    public PublishFailure.Kind attribute(
            RemoteException reason,
            List<Delivery> inflight,
            boolean proven,
            Consumer<Duration> reconnectAfter,
            long now) {
        if (reason.isOwnReconnect()) {
            return PublishFailure.Kind.INTERRUPTED;
        }
        restrictedSince = isActive() ? restrictedSince : null;
        int onConnection = turns != null && reason.isOfOthers() ? turns.inflightAtClose() : inflight.size();
        if (reason.isHangUp() && !inflight.isEmpty()) {
            quota.closed(now);
        }
        if (reason.isBrokerFault()) {
            detector.reset(now);
        } else if (inflight.size() == 1 && !reason.isOfOthers()) {
            Delivery alone = inflight.get(0);
            PublishFailure.Kind kind =
                    detector.failedAlone(alone.message(), alone.publish(), reason.isHangUp(), alone.sentAtNanos(), now);
            reconnectAfter.accept(detector.reconnectDelay());
            return kind;
        } else if (isCausedByOtherUser(reason)) {
            // The messages of this connector were not written yet.
            detector.closedOnOtherUser(now);
        } else {
            interruptedAmongOthers |= inflight.size() == 1;
            detector.connectionLost(onConnection == 0 && inflight.isEmpty(), now);
            if (!proven || inflight.stream().anyMatch(Delivery::wasInterruptedBefore)) {
                feeds.forEach(PartitionFeed::suspectInflight);
            }
        }
        if (turns != null && onConnection > 0) {
            turns.whenReopened(() -> reconnectAfter.accept(Duration.ZERO));
        }
        return PublishFailure.Kind.INTERRUPTED;
    }

    /** Whether a message of another user of the connection was the only one in flight at this disconnect. */
    public boolean isCausedByOtherUser(RemoteException reason) {
        return turns != null && reason.isOfOthers() && turns.inflightAtClose() == 1;
    }

    /** @param accepted false if the remote responded with an error */
    public void responded(Delivery delivery, boolean accepted, long now) {
        interruptedAmongOthers = false;
        if (accepted) {
            lastAccepted = delivery.sentAtNanos();
            quota.accepted();
        }
        detector.acknowledged(delivery.message(), delivery.sentAtNanos(), now);
    }

    /** A message was dropped or dead-lettered. */
    public void removed(StoredMessage message) {
        detector.removed(message);
    }

    /** Passes the latest acknowledgement on to the other connectors. Once per batch, because the value is contended. */
    public void shareLastAccepted() {
        lastAcceptedOfBridge.accumulateAndGet(lastAccepted, (one, other) -> one - other > 0 ? one : other);
    }

    /**
     * Whether nothing of other users may be in flight beside the next message. That stops a whole shared connection for a round trip, so
     * it is reserved for messages that have failed before.
     */
    public boolean needsWholeConnection() {
        return turns == null || interruptedAmongOthers || detector.isTesting();
    }

    /** A rate limit holds the next message back. */
    public void throttled(long now) {
        detector.throttled(now);
    }

    /** Starts the next pass of the search if this one is complete. Call it while connected, with nothing in flight. */
    public void advance(long now) {
        if (detector.advance(feeds.isExhausted(), lastAcceptedOfBridge.get(), now)) {
            feeds.forEach(PartitionFeed::rewind);
        }
    }

    public void offerControls(List<ControlCandidate> offered) {
        candidates = offered;
    }

    /** A message of later partitions to send a copy of, if the search has found no control in its own; otherwise null. */
    public @Nullable StoredMessage borrowedControl() {
        if (borrowedOnConnection
                || candidates.isEmpty()
                || !detector.needsControl(lastAcceptedOfBridge.get())
                || !feeds.isExhausted()) {
            return null;
        }
        List<ControlCandidate> usable = candidates.stream()
                .filter(candidate -> !candidate.overtakes()
                        || detector.isSuspected(candidate.stored().message().topic()))
                .toList();
        borrowedOnConnection = !usable.isEmpty();
        // In turn, because a candidate may be a poison message too.
        return usable.isEmpty()
                ? null
                : usable.get(Math.floorMod(borrowed++, usable.size())).stored();
    }

    public void controlAccepted(long sentAt) {
        lastAccepted = sentAt;
        quota.accepted();
        shareLastAccepted();
    }

    /** Forgets the suspects that the store has dropped in the meantime. */
    public void forgetDroppedSuspects() {
        feeds.forEach(PartitionFeed::clearSuspectsIfExhausted);
    }

    /** The number of deliveries that may be in flight. */
    public int window(long now) {
        return Math.min(detector.window(now), hasSuspects() ? 1 : Integer.MAX_VALUE);
    }

    /** The feed's next message that the search admits, or null. Those before it stay on disk until the next pass. */
    public @Nullable StoredMessage nextAdmitted(PartitionFeed feed) {
        StoredMessage stored;
        while ((stored = feed.next()) != null && !detector.admits(stored)) {
            feed.skip(stored);
        }
        return stored;
    }

    private final class SharedTurn implements PoisonDetector.Turn {

        @Override
        public boolean take(long now) {
            return turns == null || turns.tryTake(PoisonIsolation.this, now);
        }

        @Override
        public void leave(long now) {
            if (turns != null) {
                turns.leave(PoisonIsolation.this, now);
            }
        }
    }
}
