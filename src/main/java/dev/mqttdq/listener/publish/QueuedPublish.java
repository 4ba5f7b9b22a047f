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

    /** Neither a will nor a QoS 0 message has a packet ID. */
    boolean willBeResent() {
        return publish.packetId() != 0;
    }
}
