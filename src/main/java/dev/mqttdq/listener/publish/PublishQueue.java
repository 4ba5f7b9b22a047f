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
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Hands the messages of one client to their destinations, in order and in batches. It outlasts a connection, so that a
 * will or a QoS 0 message is neither lost with it nor overtaken by the next one. Confined to the listener's thread.
 */
public final class PublishQueue {

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

    /** The client, as far as its queue concerns it. */
    public interface Owner {

        /** The message as a destination gets it. */
        InboundPublish prepare(InboundPublish publish, Destination destination);

        /** Some outcomes have changed. */
        void progressed();

        /** Closes the connection, which makes the client send its unacknowledged messages again. */
        void requestResend(String cause);

        /** A message is not stored. {@code FAILED} is only reported if the client will not send it again. */
        void notStored(String topic, Outcome outcome);
    }

    private static final class Entry {

        final InboundPublish publish;
        final Reservation memory;
        final Publication publication = new Publication();
        int destinationsLeft;
        boolean accepted;
        boolean failed;

        Entry(InboundPublish publish, Reservation memory) {
            this.publish = publish;
            this.memory = memory;
        }

        /** Neither a will nor a QoS 0 message has a packet ID. */
        boolean isResent() {
            return publish.packetId() != 0;
        }
    }

    private final Routing routing;
    private final SharedBatches shared;
    private final TaskLoop loop;
    private final Owner owner;
    private final @Nullable Destination fixed;
    private final Duration maxWait;
    private final Deque<Entry> waiting = new ArrayDeque<>(1);

    /** The targets that have had batches since none was in flight. */
    private final Map<Destination, PublishTarget> inUse = new LinkedHashMap<>(2);

    private int batchesInFlight;
    private int unstored;
    private int retries;
    private boolean retryScheduled;

    /**
     * @param fixed the only destination if the client is an instance; null to route by topic
     * @param maxWait for a destination that is not running; then the client is disconnected, and may find another instance
     */
    public PublishQueue(
            Routing routing,
            SharedBatches shared,
            TaskLoop loop,
            Owner owner,
            @Nullable Destination fixed,
            Duration maxWait) {
        this.routing = routing;
        this.shared = shared;
        this.loop = loop;
        this.owner = owner;
        this.fixed = fixed;
        this.maxWait = maxWait;
    }

    /** Takes over the reservation. Call {@link #flush} after the last message of a read. */
    public Publication add(InboundPublish publish, Reservation memory, boolean allowed) {
        Entry entry = new Entry(publish, memory);
        unstored++;
        if (allowed) {
            memory.growTo(publish.message(0).weight());
            waiting.add(entry);
        } else {
            complete(entry, Outcome.DENIED);
        }
        return entry.publication;
    }

    /** The number of messages without an outcome. */
    public int unstored() {
        return unstored;
    }

    public void flush() {
        if (!waiting.isEmpty() && hasStableTargets()) {
            dispatch();
        }
        owner.progressed();
    }

    /** A replaced target may yet fail its batches, and later messages must not overtake their repeats. */
    private boolean hasStableTargets() {
        if (batchesInFlight == 0) {
            inUse.clear();
        }
        for (Map.Entry<Destination, PublishTarget> used : inUse.entrySet()) {
            if (!used.getValue().equals(routing.target(used.getKey(), fixed == null))) {
                return false;
            }
        }
        return true;
    }

    private void dispatch() {
        Map<Destination, List<Entry>> batches = new LinkedHashMap<>(2);
        Destination unavailable = null;
        while (!waiting.isEmpty()) {
            String topic = waiting.element().publish.topic();
            List<Destination> destinations = fixed == null ? routing.destinations(topic) : List.of(fixed);
            unavailable = firstUnavailable(destinations, topic);
            if (unavailable != null) {
                break;
            }
            retries = 0;
            Entry next = waiting.remove();
            next.destinationsLeft = destinations.size();
            destinations.forEach(one ->
                    batches.computeIfAbsent(one, any -> new ArrayList<>()).add(next));
            if (destinations.isEmpty()) {
                routing.reportUnrouted(topic);
                complete(next, Outcome.UNROUTED);
            }
        }
        batches.forEach(this::store);
        if (unavailable != null) {
            retryLater(unavailable);
        }
    }

    private @Nullable Destination firstUnavailable(List<Destination> destinations, String topic) {
        for (Destination destination : destinations) {
            PublishTarget target = inUse.computeIfAbsent(destination, one -> routing.target(one, fixed == null));
            if (target == null || !target.takes(topic)) {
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
                // An instance has chosen the destination, which may have moved for good.
                failWaiting(entry -> fixed != null);
                owner.requestResend(unavailable + " has not been available for " + maxWait.toSeconds() + " s");
            }
            flush();
        });
    }

    private void store(Destination destination, List<Entry> batch) {
        List<InboundPublish> publishes = new ArrayList<>(batch.size());
        batch.forEach(entry -> publishes.add(owner.prepare(entry.publish, destination)));
        batchesInFlight++;
        shared.store(
                Objects.requireNonNull(inUse.get(destination)),
                publishes,
                (rejected, failure) -> stored(destination, batch, rejected, failure));
    }

    private void stored(Destination destination, List<Entry> batch, BitSet rejected, @Nullable Throwable failure) {
        for (int i = 0; i < batch.size(); i++) {
            Entry entry = batch.get(i);
            entry.failed |= failure != null;
            entry.accepted |= failure == null && !rejected.get(i);
            entry.destinationsLeft--;
            if (entry.failed) {
                // At once, so that a repeat is not taken for a duplicate while another destination is still writing.
                entry.publication.complete(Outcome.FAILED);
            }
            if (entry.destinationsLeft == 0) {
                complete(entry, outcomeOf(entry));
            }
        }
        if (failure != null) {
            owner.requestResend(destination + " did not store its messages: " + failure.getMessage());
        }
        batchesInFlight--;
        flush();
    }

    /** Rejecting what one destination has stored would make the client fill that one with duplicates. */
    private static Outcome outcomeOf(Entry entry) {
        if (entry.failed) {
            return Outcome.FAILED;
        }
        return entry.accepted ? Outcome.ACCEPTED : Outcome.REJECTED;
    }

    private void complete(Entry entry, Outcome outcome) {
        unstored--;
        entry.publication.complete(outcome);
        entry.memory.release();
        if (outcome != Outcome.ACCEPTED && !(outcome == Outcome.FAILED && entry.isResent())) {
            owner.notStored(entry.publish.topic(), outcome);
        }
    }

    /** Drops the waiting messages that the client sends again. */
    public void connectionClosed() {
        failWaiting(Entry::isResent);
    }

    /** Drops all waiting messages, at shutdown. */
    public void close() {
        failWaiting(entry -> true);
    }

    private void failWaiting(Predicate<Entry> which) {
        List<Entry> failed = waiting.stream().filter(which).toList();
        waiting.removeIf(which);
        failed.forEach(entry -> complete(entry, Outcome.FAILED));
    }
}
