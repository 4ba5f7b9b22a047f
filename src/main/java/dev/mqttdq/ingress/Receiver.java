package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.Intake;
import dev.mqttdq.ingress.session.OverlapDuplicates;
import dev.mqttdq.ingress.session.SessionContext;
import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import dev.mqttdq.ingress.session.monitor.SourceDeadline;
import dev.mqttdq.ingress.session.retained.RetainedMessages;
import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Moment;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.SharedSubscriptionProbe;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns received packets into {@link Arrival}s, and tracks their memory and acknowledgements until they are stored.
 * Packets arrive on the connection's thread, which must not block; their outcomes arrive on the partitions' threads.
 */
final class Receiver implements Intake {

    private final SerialLoop loop;
    private final InstantSource messageClock;
    private final ReceiveBudget budget;
    private final RetainedMessages retained;
    private final BrokerDropWatch dropWatch;
    private final MessageFilter filter;
    private final EnqueueCounter enqueued;
    private final Supplier<Session> session;
    private final HeldArrivals output;
    private final AtomicLong arrivals = new AtomicLong();
    private volatile @Nullable AckSequence acknowledgements;
    private volatile @Nullable OverlapDuplicates duplicates;
    private volatile @Nullable SourceDeadline deadline;

    /** @param session its session; called on the loop only */
    Receiver(
            SessionContext context,
            MessageFilter filter,
            EnqueueCounter enqueued,
            Supplier<Session> session,
            CommitWindow window) {
        loop = context.runtime().loop();
        messageClock = context.runtime().messageClock();
        budget = context.budget();
        retained = context.retained();
        dropWatch = context.dropWatch();
        this.filter = filter;
        this.enqueued = enqueued;
        this.session = session;
        output = new HeldArrivals(window);
    }

    @Override
    public MessageListener newListener() {
        return new Listener();
    }

    @Override
    public long arrivals() {
        return arrivals.get();
    }

    @Override
    public void watchFor(@Nullable OverlapDuplicates detector) {
        duplicates = detector;
    }

    @Override
    public boolean isIdle() {
        SubscribingConnection connection = session.get().connection();
        AckSequence sequence = acknowledgements;
        boolean unacknowledged =
                sequence != null && sequence.connection() == connection && sequence.size() > 0 && !output.isAbandoned();
        return budget.held() == 0 && !unacknowledged && (connection == null || connection.isCaughtUp());
    }

    @Override
    public void holdFrom(Holder holder, Predicate<String> topics) {
        output.holdFrom(holder, topics);
    }

    @Override
    public boolean isHolding() {
        return output.isHolding();
    }

    @Override
    public void releaseHeld(Holder holder) {
        output.release(holder);
    }

    /** Stops reading for good. */
    void shut() {
        budget.shut();
        output.abandon();
    }

    @Override
    public void stampWith(SourceDeadline proof) {
        deadline = proof;
    }

    /**
     * The record key that stores the earliest moment at which the message can have reached the broker. Null if the
     * bridge has no deadline, or if the message's age is unknown.
     */
    private @Nullable String deadlineKey(InboundPublish publish) {
        SourceDeadline proof = deadline;
        Moment earliest = proof == null ? null : proof.earliestArrival(publish);
        return earliest == null ? null : new Origin.Received(earliest).key();
    }

    @Override
    public Optional<Long> oldestSinceNanos() {
        AckSequence sequence = acknowledgements;
        // Ignore the sequence of a closed connection, because it never empties.
        if (sequence == null || sequence.connection() != session.get().connection()) {
            return Optional.empty();
        }
        return sequence.oldestSinceNanos();
    }

    /** Locks the filter, because two connections share it while a previous session is being drained. */
    private void receive(
            SubscribingConnection connection, List<InboundPublish> publishes, Qos2Deduplicator unreleased) {
        synchronized (filter) {
            select(connection, publishes, unreleased);
        }
    }

    private void select(SubscribingConnection connection, List<InboundPublish> publishes, Qos2Deduplicator unreleased) {
        boolean skipRetained = retained.areSkippedOn(connection);
        RetainedReplay replay = retained.replay();
        AckSequence sequence = sequence(connection);
        long now = loop.nanoTime();
        long arrivedAt = messageClock.millis();
        long bytes = 0;
        int packets = 0;
        List<Arrival> accepted = new ArrayList<>(publishes.size());
        for (InboundPublish publish : publishes) {
            AckSequence.Ticket ticket =
                    publish.qos() == Qos.AT_MOST_ONCE ? null : sequence.open(publish.packetId(), publish.qos(), now);
            if (ticket != null) {
                packets++;
                if (unreleased.isRedelivery(publish, ticket)) {
                    continue;
                }
            }
            boolean applicationMessage = isApplicationMessage(publish);
            RetainedReplay origin = null;
            if (applicationMessage && replay != null && replay.isCopy(connection, publish)) {
                origin = replay;
            }
            if (applicationMessage
                    && !(skipRetained && publish.retain())
                    && filter.accepts(publish, origin != null && origin.includesOwn())) {
                ApplicationMessage message = publish.message(arrivedAt);
                if (retained.policy().admit(message, origin != null)) {
                    bytes += message.weight();
                    String key = origin == null ? deadlineKey(publish) : origin.key();
                    accepted.add(new BrokerArrival(this, message, key, ticket, now));
                    continue;
                }
            }
            if (ticket != null) {
                ticket.complete();
            }
        }
        if (!accepted.isEmpty()) {
            budget.take(bytes);
        }
        output.add(accepted, bytes, packets);
    }

    /** Disconnects, and stores the QoS 0 messages that are still on their way. The broker redelivers the others. */
    CompletableFuture<?> receiveUntilClosed() {
        SubscribingConnection connection = session.get().connection();
        if (connection == null) {
            return CompletableFuture.completedFuture(null);
        }
        Set<String> redelivered = new HashSet<>();
        Qos2Deduplicator none = new Qos2Deduplicator();
        return connection.receiveUntilClosed(publish -> {
            if (publish.qos() != Qos.AT_MOST_ONCE) {
                redelivered.add(publish.topic());
            } else if (redelivered.contains(publish.topic()) || budget.isFull()) {
                filter.tooLate(publish.topic());
            } else {
                receive(connection, List.of(publish), none);
            }
        });
    }

    /** Returns false for a message of this service's own monitoring, and counts any other. */
    private boolean isApplicationMessage(InboundPublish publish) {
        String topic = publish.topic();
        if (BrokerDropWatch.watches(topic)) {
            long received = arrivals.get();
            loop.execute(() -> dropWatch.observe(topic, publish.payload(), received));
            if (!filter.matches(topic)) {
                return false;
            }
        } else if (topic.startsWith(SharedSubscriptionProbe.TOPIC_PREFIX)
                || SessionMarker.isMarkerMessage(topic, publish.payload())) {
            return false;
        }
        arrivals.incrementAndGet();
        OverlapDuplicates detector = duplicates;
        if (detector != null) {
            detector.received(topic, publish.payload());
        }
        return true;
    }

    /**
     * Starts a sequence at the first message of a connection, which can arrive before the session is notified of it.
     */
    private AckSequence sequence(SubscribingConnection connection) {
        AckSequence sequence = acknowledgements;
        if (sequence == null || sequence.connection() != connection) {
            sequence = new AckSequence(
                    connection, () -> loop.execute(() -> session.get().acknowledgedOn(connection)));
            acknowledgements = sequence;
        }
        return sequence;
    }

    void release(BrokerArrival arrival) {
        budget.release(arrival.message().weight());
        if (budget.held() < 0) {
            throw new IllegalStateException("bug: a received message had more than one outcome");
        }
    }

    void stored(BrokerArrival arrival) {
        enqueued.stored(arrival.message(), Duration.ofNanos(loop.nanoTime() - arrival.sinceNanos()));
    }

    void failed(BrokerArrival arrival, StorageException reason) {
        if (reason.kind() == StorageException.Kind.TOO_LARGE) {
            enqueued.warn(arrival.message().topic(), reason.getMessage());
        } else if (reason.kind() != StorageException.Kind.CLOSED) {
            // The broker redelivers an unacknowledged message only on a new connection.
            String cause = "failed to store a message: " + reason.getMessage();
            loop.execute(() -> session.get().renew(new RemoteException(Reason.OTHER, cause)));
        }
    }

    /** Receives the messages of one session, over all its connections. */
    private final class Listener implements MessageListener {

        private final Qos2Deduplicator unreleased = new Qos2Deduplicator();
        private final WindowSaturation saturation = new WindowSaturation();

        @Override
        public void arrived(SubscribingConnection connection, List<InboundPublish> publishes) {
            receive(connection, publishes, unreleased);
            int ceiling =
                    saturation.received(publishes.size(), sequence(connection).size());
            if (ceiling > 0) {
                loop.execute(() -> session.get().windowSaturated(ceiling));
            }
        }

        @Override
        public void released(int packetId) {
            unreleased.released(packetId);
        }

        @Override
        public void lost(String topic) {
            filter.overflowed(topic);
        }

        @Override
        public void sessionCreated() {
            unreleased.clear();
        }
    }
}
