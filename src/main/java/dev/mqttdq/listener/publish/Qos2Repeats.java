package dev.mqttdq.listener.publish;

import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The QoS 2 messages of a session that await their PUBREL. Topic and payload are compared too, so that a client that has
 * lost its state and reuses a packet ID loses nothing. Confined to the listener's thread.
 */
public final class Qos2Repeats {

    private record Unreleased(long checksum, int connection, Publication publication) {}

    private final int capacity;
    private final Map<Integer, Unreleased> oldestFirst = new LinkedHashMap<>(2);
    private int connection;

    /** @param capacity beyond it the oldest are forgotten, which can only cause a duplicate */
    public Qos2Repeats(int capacity) {
        this.capacity = capacity;
    }

    /** Null unless this packet repeats a message that is stored or being stored. */
    public @Nullable Publication original(InboundPublish publish) {
        Unreleased known = oldestFirst.get(publish.packetId());
        boolean repeated = known != null
                && (publish.duplicate() || known.connection == connection)
                && known.publication.isPendingOrAccepted()
                && known.checksum == publish.checksum();
        return repeated ? Objects.requireNonNull(known).publication : null;
    }

    public void add(InboundPublish publish, Publication publication) {
        oldestFirst.remove(publish.packetId());
        oldestFirst.put(publish.packetId(), new Unreleased(publish.checksum(), connection, publication));
        if (oldestFirst.size() > capacity) {
            oldestFirst.remove(oldestFirst.keySet().iterator().next());
        }
    }

    public void release(int packetId) {
        oldestFirst.remove(packetId);
    }

    public void connected(boolean resumed) {
        connection++;
        if (!resumed) {
            oldestFirst.clear();
        }
    }
}
