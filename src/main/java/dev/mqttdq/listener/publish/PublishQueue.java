package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishBudget.Reservation;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Hands the messages of one client to their destinations, in order and in batches. The queue outlasts a connection, so
 * that a will or a QoS 0 message is neither lost when the connection closes nor overtaken by the messages of the next
 * connection. Confined to the listener's thread.
 *
 * <p>A message waits until all its destinations are available, is in flight until all have responded, and then has an
 * {@link Outcome}. MQTT 3 can refuse a message only by closing the connection, after which the client resends the later
 * ones too. A message that may be refused in this way is therefore a <i>barrier</i>: later ones wait for its outcome.
 */
public final class PublishQueue {

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

    /** Storage never rejects a payload of this size, which is far below the record limit at any heap size. */
    private static final int ALWAYS_STORABLE_BYTES = 1 << 20;

    /** The session of the client that publishes. */
    public interface Owner {

        /** Returns the message in the form that this destination gets, which may have added user properties. */
        InboundPublish prepare(InboundPublish publish, Destination destination);

        /** Called when the outcomes of messages may have changed, so that acknowledgements can be sent. */
        void progressed();

        /** Closes the connection, which makes the client send its unacknowledged messages again. */
        void requestResend(String cause);

        /**
         * Reports a message that was not stored. The outcome {@code FAILED} is reported only if the client will not
         * send the message again.
         *
         * @param closes whether this refusal closes the connection
         */
        void notStored(String topic, PublishRefusal refusal, boolean closes);

        /** Reports a message that is acknowledged without being stored, because a setting excludes it. */
        void skipped();

        /**
         * Reports a message that is acknowledged and dropped, because it expired while it waited for the local broker.
         */
        void expired(String topic);

        /** Reports that a message waits for the local broker, which is unreachable. */
        void waitsForBroker(String topic);
    }

    private final Routing routing;
    private final SharedBatches shared;
    private final BrokerRetry brokerRetry;
    private final TaskLoop loop;
    private final Owner owner;
    private final @Nullable Destination fixed;
    private final Duration maxWait;
    private final Deque<QueuedPublish> waiting = new ArrayDeque<>(1);

    /** The target that each destination's batches went to. It is looked up again only when no batch is in flight. */
    private Map<Destination, PublishTarget> inUse = Map.of();

    /** The barrier that is in flight; null if there is none. */
    private @Nullable QueuedPublish barrier;

    /** Null until the local broker is unreachable for the first time. */
    private @Nullable BrokerBacklog backlog;

    /**
     * The sequence number of the last QoS 1 or 2 message that was dispatched to a bridge or queue; -1 if there was
     * none.
     */
    private long lastStoredSequence = -1;

    private long nextSequence;
    private long firstOfConnection;

    /**
     * The sequence number of the refused message at which the connection will close. Later QoS 1 and 2 messages are not
     * stored, because the client resends them after each reconnect, which would duplicate them.
     */
    private long refusedSequence = Long.MAX_VALUE;

    private int batchesInFlight;
    private int unstored;
    private int retries;
    private boolean retryScheduled;

    /**
     * @param fixed the only destination if the client is an mqtt-dq instance; null to route by topic
     * @param maxWait how long to wait for a destination that is not running; then the client is disconnected, and may
     *     find another instance
     */
    public PublishQueue(
            Routing routing,
            SharedBatches shared,
            BrokerRetry brokerRetry,
            TaskLoop loop,
            Owner owner,
            @Nullable Destination fixed,
            Duration maxWait) {
        this.routing = routing;
        this.shared = shared;
        this.brokerRetry = brokerRetry;
        this.loop = loop;
        this.owner = owner;
        this.fixed = fixed;
        this.maxWait = maxWait;
    }

    public List<Destination> destinations(String topic) {
        return fixed == null ? routing.destinations(topic) : List.of(fixed);
    }

    /**
     * The destinations to which the {@link PublishBudget} charges the next message. If the message will have to wait
     * behind a blocked one, it is charged to the destinations of the blocked message. Otherwise the clients of a
     * blocked destination could use up the memory of healthy destinations.
     */
    public List<Destination> routeToCharge(String topic) {
        List<Destination> own = destinations(topic);
        QueuedPublish last = waiting.isEmpty() ? barrier : waiting.getLast();
        if (last == null || last.memory.route().equals(own)) {
            return own;
        }
        List<Destination> ahead = destinations(last.publish.topic());
        boolean heldUp = barrier != null
                || !ahead.equals(last.memory.route())
                || isBarrier(last, ahead)
                || !ahead.stream().allMatch(one -> takes(routing.target(one, fixed == null), last.publish.topic()));
        return heldUp ? last.memory.route() : own;
    }

    /**
     * Queues a message, and takes over the duty to release its reservation. Call {@link #flush} after the last message
     * of a read.
     *
     * @param closesIfRefused whether the client can only learn of a refusal by a close, and then sends the message
     *     again
     */
    public Publication add(InboundPublish publish, Reservation memory, boolean allowed, boolean closesIfRefused) {
        return add(new QueuedPublish(publish, memory, nextSequence++, loop.nanoTime(), closesIfRefused), allowed);
    }

    /** Like {@link #add}, for the will of a connection. */
    public void addWill(InboundPublish will, Reservation memory, boolean allowed) {
        QueuedPublish entry = new QueuedPublish(will, memory, nextSequence++, loop.nanoTime(), false);
        entry.isWill = true;
        add(entry, allowed);
    }

    private Publication add(QueuedPublish entry, boolean allowed) {
        unstored++;
        if (isBehindRefusal(entry)) {
            fail(entry);
        } else if (allowed) {
            entry.memory.decoded(entry.publish.message(0).weight());
            waiting.add(entry);
        } else {
            refuse(entry, PublishRefusal.DENIED);
        }
        return entry.publication;
    }

    private boolean isBehindRefusal(QueuedPublish entry) {
        return entry.sequence > refusedSequence && entry.willBeResent();
    }

    /** Whether a message has not been handed to its destinations yet. */
    public boolean hasUndispatched() {
        return !waiting.isEmpty();
    }

    /** The number of messages without an outcome. */
    public int unstored() {
        return unstored;
    }

    public void flush() {
        do {
            dispatchUpTo(Long.MAX_VALUE);
        } while (refuseBlockingBacklog());
        owner.progressed();
    }

    private boolean isBrokerUnreachable() {
        PublishTarget broker = routing.target(Destination.LOCAL_BROKER, true);
        return broker != null && broker.isUnreachable();
    }

    private void awaitBroker(QueuedPublish entry) {
        if (backlog == null) {
            backlog = new BrokerBacklog(loop, owner::waitsForBroker);
        }
        backlog.add(entry);
        brokerRetry.include(this);
    }

    /**
     * Moves the messages that wait for the local broker back to the front of the queue, and returns them, the oldest
     * first. They are routed again, because a bridge or queue may match them by now.
     */
    List<QueuedPublish> requeueBacklog() {
        List<QueuedPublish> requeued = backlog == null ? List.of() : backlog.takeAll();
        for (int i = requeued.size() - 1; i >= 0; i--) {
            waiting.addFirst(requeued.get(i));
        }
        if (barrier != null && requeued.contains(barrier)) {
            barrier = null;
        }
        return requeued;
    }

    /**
     * Refuses those messages for the unreachable local broker that hold up messages for bridges and queues, or their
     * acknowledgements, or that use memory which is needed. An outage of the broker must not stop bridges and queues.
     * Returns whether any message was refused.
     */
    private boolean refuseBlockingBacklog() {
        if (backlog == null || backlog.isEmpty() || !isBrokerUnreachable()) {
            return false;
        }
        boolean holdsUpStorage = waiting.stream()
                .anyMatch(entry -> !destinations(entry.publish.topic()).contains(Destination.LOCAL_BROKER));
        return backlog.remove(
                entry -> (entry.willBeResent() && (holdsUpStorage || entry.sequence < lastStoredSequence))
                        || needsItsMemory(entry),
                entry -> refuse(entry, PublishRefusal.BROKER_UNREACHABLE));
    }

    /**
     * Whether a message that waits for the local broker must be refused to free its memory. When the memory runs out,
     * reading pauses, and the listener cannot see whether a message for a bridge or queue follows.
     */
    private boolean needsItsMemory(QueuedPublish entry) {
        if (!entry.willBeResent() || entry.sequence < firstOfConnection) {
            // No client waits for this message's acknowledgement, so nothing keeps the client from sending more. Refuse
            // it early, when half of the client's memory is used.
            return entry.memory.isShareHalfFull();
        }
        return (lastStoredSequence >= 0 && entry.memory.pausesItsClient())
                || (routing.hasBridgeOrQueue() && entry.memory.pausesOtherClients());
    }

    /**
     * Whether messages may be dispatched. They may not while a target that has since been replaced has batches in
     * flight. Those batches may still fail, and later messages must not overtake their retransmissions.
     */
    private boolean hasStableTargets() {
        if (batchesInFlight == 0) {
            inUse = Map.of();
        }
        for (Map.Entry<Destination, PublishTarget> used : inUse.entrySet()) {
            if (!used.getValue().equals(routing.target(used.getKey(), fixed == null))) {
                return false;
            }
        }
        return true;
    }

    /** Dispatches the waiting messages up to and including this one, as far as they can go. */
    void dispatchUpTo(long lastSequence) {
        if (waiting.isEmpty() || !hasStableTargets()) {
            return;
        }
        Map<Destination, List<QueuedPublish>> batches = new LinkedHashMap<>(2);
        Destination unavailable = null;
        while (!waiting.isEmpty() && waiting.element().sequence <= lastSequence) {
            QueuedPublish next = waiting.element();
            if (isBehindRefusal(next)) {
                fail(waiting.remove());
                continue;
            }
            List<Destination> destinations = destinations(next.publish.topic());
            if (waitsForBarrier(next, destinations)) {
                break;
            }
            unavailable = firstUnavailable(destinations, next.publish.topic());
            if (unavailable != null) {
                break;
            }
            retries = 0;
            waiting.remove();
            next.destinationsLeft = destinations.size();
            boolean forwarded = destinations.contains(Destination.LOCAL_BROKER);
            if (forwarded && hasExpired(next)) {
                expire(next);
                continue;
            }
            if (forwarded && (brokerRetry.isPending() || isBrokerUnreachable())) {
                awaitBroker(next);
            } else {
                destinations.forEach(one ->
                        batches.computeIfAbsent(one, any -> new ArrayList<>()).add(next));
            }
            if (!forwarded && next.willBeResent()) {
                lastStoredSequence = next.sequence;
            }
            if (destinations.isEmpty()) {
                completeUnrouted(next);
            } else if (isBarrier(next, destinations)) {
                barrier = next;
            }
        }
        batches.forEach(this::store);
        if (unavailable != null) {
            retryLater(unavailable);
        }
    }

    /**
     * Whether refusing this message closes the current connection. That is never so for a message from an earlier
     * connection.
     */
    private boolean closesIfRefused(QueuedPublish entry) {
        return entry.closesIfRefused && entry.sequence >= firstOfConnection;
    }

    private boolean isBarrier(QueuedPublish entry, List<Destination> destinations) {
        if (!closesIfRefused(entry)) {
            return false;
        }
        for (Destination destination : destinations) {
            if (!routing.mayReject(destination, () -> owner.prepare(entry.publish, destination))) {
                return entry.publish.payload().length > ALWAYS_STORABLE_BYTES;
            }
        }
        return !destinations.isEmpty();
    }

    /**
     * Whether a message must wait for the outcome of the barrier. A message for the local broker need not wait if it
     * has the barrier's topic and at least its size. The broker decides by topic and size, so if it rejects the
     * barrier, it rejects this message too.
     */
    private boolean waitsForBarrier(QueuedPublish next, List<Destination> destinations) {
        return barrier != null
                && next.willBeResent()
                && !(destinations.contains(Destination.LOCAL_BROKER)
                        && next.publish.topic().equals(barrier.publish.topic())
                        && next.publish.payload().length >= barrier.publish.payload().length);
    }

    private void completeUnrouted(QueuedPublish entry) {
        if (routing.isSkipped(entry.publish.topic())) {
            complete(entry, Outcome.ACCEPTED);
            owner.skipped();
        } else {
            refuse(entry, PublishRefusal.UNROUTED);
        }
    }

    private static boolean takes(@Nullable PublishTarget target, String topic) {
        return target != null && target.takes(topic);
    }

    private @Nullable Destination firstUnavailable(List<Destination> destinations, String topic) {
        for (Destination destination : destinations) {
            if (inUse.isEmpty()) {
                inUse = new LinkedHashMap<>(2);
            }
            PublishTarget target = inUse.computeIfAbsent(destination, one -> routing.target(one, fixed == null));
            if (!takes(target, topic)) {
                return destination;
            }
        }
        return null;
    }

    private void retryLater(Destination unavailable) {
        if (retryScheduled) {
            return;
        }
        retryScheduled = true;
        loop.schedule(RETRY_INTERVAL, () -> {
            retryScheduled = false;
            if (!waiting.isEmpty() && ++retries >= maxWait.dividedBy(RETRY_INTERVAL)) {
                retries = 0;
                // A draining or fixed destination might never become available again, so its messages fail.
                failWaiting(entry -> fixed != null || routing.draining().contains(unavailable));
                owner.requestResend(unavailable + " has not been available for " + maxWait.toSeconds() + " s");
            }
            flush();
        });
    }

    private void store(Destination destination, List<QueuedPublish> batch) {
        List<InboundPublish> publishes = new ArrayList<>(batch.size());
        long now = loop.nanoTime();
        for (QueuedPublish entry : batch) {
            publishes.add(owner.prepare(MessageExpiry.deduct(entry.publish, now - entry.arrivedAtNanos), destination));
        }
        batchesInFlight++;
        shared.store(
                Objects.requireNonNull(inUse.get(destination)),
                publishes,
                (rejected, failure) -> stored(destination, batch, rejected, failure));
    }

    private void stored(
            Destination destination, List<QueuedPublish> batch, BitSet rejected, @Nullable Throwable failure) {
        // If all these messages have already failed at another destination, the client was already asked to resend
        // them.
        boolean needsResend = failure != null && batch.stream().anyMatch(entry -> !entry.failed);
        for (int i = 0; i < batch.size(); i++) {
            QueuedPublish entry = batch.get(i);
            if (failure != null) {
                entry.failed = true;
            } else if (!rejected.get(i)) {
                entry.accepted = true;
            }
            entry.destinationsLeft--;
            if (entry.failed) {
                // Set the outcome now, although another destination may still be writing. While the outcome is pending,
                // the client's retransmission would be taken for a duplicate, and would not be stored.
                entry.publication.complete(Outcome.FAILED);
            }
            if (entry.destinationsLeft == 0) {
                completeStored(entry, destination);
            }
        }
        if (failure != null && needsResend) {
            failOvertakers(batch);
            owner.requestResend(destination + " did not store its messages: " + failure.getMessage());
        }
        batchesInFlight--;
        flush();
    }

    /**
     * Fails the waiting messages that would overtake the failed ones, which the client sends again. A QoS 0 message
     * among them is lost, as it is at a broker whose connection breaks at the first failed message.
     */
    private void failOvertakers(List<QueuedPublish> failed) {
        Set<Destination> awaitingResends = new HashSet<>();
        failed.stream()
                .filter(QueuedPublish::willBeResent)
                .forEach(entry -> awaitingResends.addAll(destinations(entry.publish.topic())));
        Set<QueuedPublish> overtakers = new HashSet<>();
        for (QueuedPublish entry : waiting) {
            List<Destination> destinations = destinations(entry.publish.topic());
            if (entry.willBeResent()) {
                awaitingResends.addAll(destinations);
                overtakers.add(entry);
            } else if (!entry.isWill && !Collections.disjoint(awaitingResends, destinations)) {
                overtakers.add(entry);
            }
        }
        failWaiting(overtakers::contains);
    }

    /**
     * Sets the outcome of a message after all its destinations have responded. The message is accepted if one
     * destination stored it, even if another rejected it. A rejection would make the client resend it, and fill the
     * first destination with duplicates.
     */
    private void completeStored(QueuedPublish entry, Destination last) {
        if (entry.failed) {
            fail(entry);
        } else if (entry.accepted) {
            complete(entry, Outcome.ACCEPTED);
        } else if (last.equals(Destination.LOCAL_BROKER) && hasExpired(entry)) {
            expire(entry);
        } else if (Objects.requireNonNull(inUse.get(last)).isUnreachable()) {
            awaitBroker(entry);
        } else {
            refuse(entry, PublishRefusal.rejectedBy(last));
        }
    }

    private boolean hasExpired(QueuedPublish entry) {
        return MessageExpiry.hasPassed(entry.publish, loop.nanoTime() - entry.arrivedAtNanos);
    }

    /**
     * Drops an expired message, but acknowledges it as accepted, as a broker would. A refusal could make the client
     * send it again.
     */
    private void expire(QueuedPublish entry) {
        complete(entry, Outcome.ACCEPTED);
        owner.expired(entry.publish.topic());
    }

    private void fail(QueuedPublish entry) {
        complete(entry, Outcome.FAILED);
        if (!entry.willBeResent()) {
            owner.notStored(entry.publish.topic(), PublishRefusal.UNAVAILABLE, false);
        }
    }

    private void refuse(QueuedPublish entry, PublishRefusal refusal) {
        boolean closes = closesIfRefused(entry);
        if (closes) {
            refusedSequence = Math.min(refusedSequence, entry.sequence);
        }
        complete(entry, refusal.outcome());
        owner.notStored(entry.publish.topic(), refusal, closes);
    }

    private void complete(QueuedPublish entry, Outcome outcome) {
        unstored--;
        entry.publication.complete(outcome);
        entry.memory.release();
        if (entry.equals(barrier)) {
            barrier = null;
        }
    }

    /**
     * Drops the waiting messages that the client will resend on its next connection. Messages that are queued ahead of
     * a QoS 0 message are kept, because the QoS 0 message would otherwise overtake them. {@link RepeatedPublishes}
     * recognizes their retransmissions while they wait.
     */
    public void connectionClosed() {
        long lastKept = waiting.stream()
                .filter(entry -> !entry.willBeResent())
                .mapToLong(entry -> entry.sequence)
                .max()
                .orElse(-1);
        failWaiting(entry -> entry.sequence > lastKept || isBehindRefusal(entry));
        firstOfConnection = nextSequence;
        refusedSequence = Long.MAX_VALUE;
        barrier = null;
    }

    /** Drops all waiting messages, at shutdown. */
    public void close() {
        requeueBacklog();
        failWaiting(entry -> true);
    }

    private void failWaiting(Predicate<QueuedPublish> which) {
        List<QueuedPublish> failed = waiting.stream().filter(which).toList();
        waiting.removeIf(which);
        failed.forEach(this::fail);
    }
}
