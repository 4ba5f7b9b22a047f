package dev.mqttdq.ingress;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The pending acknowledgements of one connection. They are sent in the order of arrival (MQTT 5.0 section 4.6), each
 * when its message and all earlier ones are stored or skipped. Thread-safe.
 */
final class AckSequence {

    /** A ticket leaves {@code PENDING} exactly once. */
    private enum Outcome {
        PENDING,
        COMPLETE,
        FAILED
    }

    private final SubscribingConnection connection;
    private final Runnable onFirst;
    private final Deque<Ticket> pending = new ArrayDeque<>();
    private boolean anySent;
    private boolean sendScheduled;

    /** @param onFirst runs when the first acknowledgement is sent */
    AckSequence(SubscribingConnection connection, Runnable onFirst) {
        this.connection = connection;
        this.onFirst = onFirst;
    }

    SubscribingConnection connection() {
        return connection;
    }

    synchronized int size() {
        return pending.size();
    }

    synchronized Ticket open(int packetId, Qos qos, long nowNanos) {
        Ticket ticket = new Ticket(packetId, qos, nowNanos);
        pending.add(ticket);
        return ticket;
    }

    /** The arrival time of the oldest unacknowledged message. */
    synchronized Optional<Long> oldestSinceNanos() {
        return Optional.ofNullable(pending.peek()).map(ticket -> ticket.sinceNanos);
    }

    private synchronized void resolve(Ticket ticket, Outcome outcome) {
        if (ticket.outcome != Outcome.PENDING) {
            // Otherwise a message that could not be stored might be acknowledged after all.
            throw new IllegalStateException(
                    "bug: packet " + ticket.packetId + " is " + ticket.outcome + " and cannot become " + outcome);
        }
        ticket.outcome = outcome;
        if (outcome == Outcome.COMPLETE && ticket.redelivery != null) {
            ticket.redelivery.complete();
        }
        if (!sendScheduled && pending.element().outcome == Outcome.COMPLETE) {
            sendScheduled = true;
            connection.execute(this::sendCompleted);
        }
    }

    private synchronized void sendCompleted() {
        sendScheduled = false;
        Ticket next;
        while ((next = pending.peek()) != null && next.outcome == Outcome.COMPLETE) {
            pending.poll();
            connection.acknowledge(next.packetId, next.qos);
            if (!anySent) {
                anySent = true;
                onFirst.run();
            }
        }
    }

    /** The place of one message in the sequence. */
    final class Ticket {

        private final int packetId;
        private final Qos qos;
        private final long sinceNanos;
        private Outcome outcome = Outcome.PENDING;
        /** The ticket of the same QoS 2 message on a later connection. */
        private @Nullable Ticket redelivery;

        private Ticket(int packetId, Qos qos, long sinceNanos) {
            this.packetId = packetId;
            this.qos = qos;
            this.sinceNanos = sinceNanos;
        }

        /** The message is stored or deliberately skipped, so it may be acknowledged. */
        void complete() {
            resolve(this, Outcome.COMPLETE);
        }

        /** The message could not be stored. Neither it nor any later one is acknowledged on this connection. */
        void fail() {
            resolve(this, Outcome.FAILED);
        }

        /** Completes the ticket of a later connection when this message is stored; false if it never will be. */
        boolean completeAlso(Ticket later) {
            synchronized (AckSequence.this) {
                if (outcome == Outcome.COMPLETE) {
                    later.complete();
                } else if (outcome == Outcome.PENDING) {
                    redelivery = later;
                }
                return outcome != Outcome.FAILED;
            }
        }
    }
}
