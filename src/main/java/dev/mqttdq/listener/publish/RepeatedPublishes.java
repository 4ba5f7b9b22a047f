package dev.mqttdq.listener.publish;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the messages that a client sends again: with QoS 2 until their PUBREL, and with QoS 1 while they wait for
 * storage. Topic and payload are compared too, so that a client that has lost its state and reuses a packet ID loses
 * nothing. Confined to the listener's thread.
 */
public final class RepeatedPublishes {

    private record Original(long checksum, int connection, Publication publication) {}

    /** The QoS 2 messages that await their PUBREL. This map and {@link #unstored} are by packet ID, oldest first. */
    private final BoundedMap<Integer, Original> unreleased;

    private final BoundedMap<Integer, Original> unstored;
    private int connection;

    /**
     * Creates the record for one session.
     *
     * @param capacity the maximum number of messages in each map. Beyond it the oldest are forgotten, which at worst
     *     causes a duplicate.
     */
    public RepeatedPublishes(int capacity) {
        unreleased = new BoundedMap<>(capacity);
        unstored = new BoundedMap<>(capacity);
    }

    /**
     * Returns the outcome of the earlier message that this packet repeats; null if the packet is a new message. The
     * earlier message must still be waiting for storage or, with QoS 2, for its PUBREL.
     */
    public @Nullable Publication original(InboundPublish publish) {
        Original known = publish.qos() == Qos.EXACTLY_ONCE ? unreleased.get(publish.packetId()) : null;
        boolean mayRepeat;
        if (known != null) {
            mayRepeat =
                    (publish.duplicate() || known.connection == connection) && known.publication.isPendingOrAccepted();
        } else {
            known = unstored.get(publish.packetId());
            mayRepeat = known != null && publish.duplicate() && known.publication.outcome() == Outcome.PENDING;
        }
        return known != null && mayRepeat && known.checksum == publish.checksum() ? known.publication : null;
    }

    /** Records a QoS 1 or 2 message that is not a repeat. */
    public void add(InboundPublish publish, Publication publication) {
        BoundedMap<Integer, Original> originals = publish.qos() == Qos.EXACTLY_ONCE ? unreleased : unstored;
        originals.putLast(publish.packetId(), new Original(publish.checksum(), connection, publication));
    }

    /** Frees the oldest messages that have their outcome and await no PUBREL. */
    public void forgetStored() {
        Iterator<Original> oldestFirst = unstored.values().iterator();
        while (oldestFirst.hasNext() && oldestFirst.next().publication.outcome() != Outcome.PENDING) {
            oldestFirst.remove();
        }
    }

    public void release(int packetId) {
        unreleased.remove(packetId);
    }

    /**
     * Called when a connection begins, or when the session ends. If the session is not resumed, the QoS 2 state is
     * cleared. Messages that still wait for storage outlast the session, so they are kept in order to recognize their
     * repeats.
     */
    public void connected(boolean resumed) {
        connection++;
        if (!resumed) {
            unreleased.forEach((packetId, original) -> {
                if (original.publication.outcome() == Outcome.PENDING) {
                    unstored.putLast(packetId, original);
                }
            });
            unreleased.clear();
        }
    }
}
