package dev.mqttdq.ingress;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The acknowledgements owed on one connection. They leave in the order in which the messages came (MQTT 5.0 section 4.6),
 * each when its message and all before it are stored. Thread-safe.
 */
final class AckSequence {

    private final SubscribingConnection connection;
    private final Runnable first;
    private final Deque<Ticket> owed = new ArrayDeque<>();
    private boolean begun;
    /** Whether the connection is to look what may be acknowledged. */
    private boolean due;

    /** @param first run when the first acknowledgement leaves */
    AckSequence(SubscribingConnection connection, Runnable first) {
        this.connection = connection;
        this.first = first;
    }

    SubscribingConnection connection() {
        return connection;
    }

    synchronized int size() {
        return owed.size();
    }

    synchronized Ticket open(int packetId, Qos qos, long nowNanos) {
        Ticket ticket = new Ticket(packetId, qos, nowNanos);
        owed.add(ticket);
        return ticket;
    }

    /** When the message came in that has been owed an acknowledgement the longest. */
    synchronized Optional<Long> oldestSinceNanos() {
        return Optional.ofNullable(owed.peek()).map(ticket -> ticket.sinceNanos);
    }

    private synchronized void settle(Ticket settled) {
        settled.stored = true;
        if (settled.redelivery != null) {
            settled.redelivery.stored();
        }
        if (!due && Objects.requireNonNull(owed.peek()).stored) {
            due = true;
            connection.execute(this::acknowledge);
        }
    }

    /** All that is stored by now. */
    private synchronized void acknowledge() {
        due = false;
        Ticket next;
        while ((next = owed.peek()) != null && next.stored) {
            owed.poll();
            connection.acknowledge(next.packetId, next.qos);
            if (!begun) {
                begun = true;
                first.run();
            }
        }
    }

    final class Ticket {

        private final int packetId;
        private final Qos qos;
        private final long sinceNanos;
        private boolean stored;
        private volatile boolean failed;
        private @Nullable Ticket redelivery;

        private Ticket(int packetId, Qos qos, long sinceNanos) {
            this.packetId = packetId;
            this.qos = qos;
            this.sinceNanos = sinceNanos;
        }

        /** The message is stored: it may be acknowledged. */
        void stored() {
            settle(this);
        }

        /** The message could not be stored, so a redelivery must be. */
        void failed() {
            failed = true;
        }

        /** Completes the ticket of a later connection when this message is stored; false if it never will be. */
        boolean completeAlso(Ticket later) {
            synchronized (AckSequence.this) {
                if (stored) {
                    later.stored();
                } else if (!failed) {
                    redelivery = later;
                } else {
                    return false;
                }
                return true;
            }
        }
    }
}
