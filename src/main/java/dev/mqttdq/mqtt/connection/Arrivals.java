package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;

/**
 * Batches the incoming messages of a connection, and delivers each QoS 2 message once (MQTT 5.0 section 4.3.3). Belongs
 * to the connection's thread.
 */
final class Arrivals {

    private static final int MAX_BATCH_BYTES = 256 * 1024;

    private final Consumer<List<InboundPublish>> listener;
    /** The QoS 2 packet IDs for which no PUBREC has been sent yet. */
    private final BitSet unacknowledged = new BitSet();
    /** The QoS 2 packet IDs between our PUBREC and the PUBREL. A PUBLISH with such an ID is a duplicate. */
    private final BitSet unreleased = new BitSet();

    private List<InboundPublish> batch = new ArrayList<>();
    private long bytes;

    Arrivals(Consumer<List<InboundPublish>> listener) {
        this.listener = listener;
    }

    /** Adds a message, unless it is a duplicate. Returns false if the broker needs its PUBREC again. */
    boolean add(InboundPublish publish) {
        if (publish.qos() == Qos.EXACTLY_ONCE) {
            if (unreleased.get(publish.packetId())) {
                return false;
            }
            if (unacknowledged.get(publish.packetId())) {
                return true;
            }
            unacknowledged.set(publish.packetId());
        }
        batch.add(publish);
        bytes += publish.payload().length;
        return true;
    }

    /** Whether the batch should be delivered before more is read. */
    boolean isFull() {
        return bytes >= MAX_BATCH_BYTES;
    }

    /** Delivers the batch, and returns whether it had any message. */
    boolean flush() {
        if (batch.isEmpty()) {
            return false;
        }
        List<InboundPublish> publishes = batch;
        batch = new ArrayList<>();
        bytes = 0;
        listener.accept(publishes);
        return true;
    }

    /** Records that the PUBREC is sent. */
    void acknowledged(int packetId) {
        unacknowledged.clear(packetId);
        unreleased.set(packetId);
    }

    int unreleased() {
        return unreleased.cardinality();
    }

    /** Records the PUBREL, after which the broker may reuse the packet ID. */
    void released(int packetId) {
        unreleased.clear(packetId);
    }
}
