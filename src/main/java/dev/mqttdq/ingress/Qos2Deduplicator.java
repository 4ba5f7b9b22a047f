package dev.mqttdq.ingress;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.HashMap;
import java.util.Map;

/**
 * Recognizes a QoS 2 message that the broker redelivers on a resumed session because our PUBREC did not reach it. By
 * the specification, the packet ID alone would be enough. The DUP flag and a checksum are compared too, so that a
 * broker that reuses an ID early cannot cause a loss. Its memory is bounded by the number of packet IDs. Belongs to the
 * session's I/O thread.
 */
final class Qos2Deduplicator {

    private record Unreleased(long checksum, AckSequence.Ticket ticket) {}

    private final Map<Integer, Unreleased> byPacketId = new HashMap<>();

    /** Whether this packet is a redelivery. If so, it is acknowledged as soon as the original is stored. */
    boolean isRedelivery(InboundPublish publish, AckSequence.Ticket ticket) {
        if (publish.qos() != Qos.EXACTLY_ONCE) {
            return false;
        }
        long checksum = publish.checksum();
        Unreleased original = byPacketId.get(publish.packetId());
        if (publish.duplicate()
                && original != null
                && original.checksum == checksum
                && original.ticket.completeAlso(ticket)) {
            return true;
        }
        byPacketId.put(publish.packetId(), new Unreleased(checksum, ticket));
        return false;
    }

    void released(int packetId) {
        byPacketId.remove(packetId);
    }

    void clear() {
        byPacketId.clear();
    }
}
