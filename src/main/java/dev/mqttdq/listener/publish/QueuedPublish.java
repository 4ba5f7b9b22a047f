package dev.mqttdq.listener.publish;

import dev.mqttdq.listener.publish.PublishBudget.Reservation;
import dev.mqttdq.mqtt.packet.InboundPublish;

/** A message of a {@link PublishQueue} that has no outcome yet. */
final class QueuedPublish {

    final InboundPublish publish;
    final Reservation memory;
    final Publication publication = new Publication();
    final long sequence;
    final long arrivedAtNanos;
    final boolean closesIfRefused;
    boolean isWill;
    int destinationsLeft;
    boolean accepted;
    boolean failed;

    QueuedPublish(
            InboundPublish publish, Reservation memory, long sequence, long arrivedAtNanos, boolean closesIfRefused) {
        this.publish = publish;
        this.memory = memory;
        this.sequence = sequence;
        this.arrivedAtNanos = arrivedAtNanos;
        this.closesIfRefused = closesIfRefused;
    }

    /**
     * Whether the client resends this message if it gets no acknowledgement. That is not so for a will or a QoS 0
     * message, which have no packet ID.
     */
    boolean willBeResent() {
        return publish.packetId() != 0;
    }
}
