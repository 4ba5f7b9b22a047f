package dev.mqttdq.listener;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.PacketIds;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of connected clients, and of a bounded number of disconnected ones. Confined to the listener's thread.
 */
final class Sessions {

    /**
     * The number of sessions that are remembered although they ended with their connection. They have a limit of their
     * own, so that they cannot evict the sessions that clients want to resume.
     */
    private static final int MAX_ENDED = 1_000;

    private static final Duration EXPIRY_CHECK = Duration.ofMinutes(1);

    private final IntSupplier maxOffline;
    private final StoredSessions stored;
    private final RandomGenerator random;
    private final Map<ClientName, Session> all = new LinkedHashMap<>();

    /**
     * The sessions that their disconnected clients still need. This set and {@link #ended} are in the order of
     * disconnection.
     */
    private final Set<Session> offline = new LinkedHashSet<>();

    private final Set<Session> ended = new LinkedHashSet<>();

    /**
     * The packet IDs of the clients that send no client ID, by user. Such clients of one user cannot be told apart, so
     * they share their packet IDs.
     */
    private final Map<ClientName, PacketIds> ofUnnamed = new HashMap<>();

    private volatile int packetIdRange;

    Sessions(IntSupplier maxOffline, StoredSessions stored, RandomGenerator random) {
        this.maxOffline = maxOffline;
        this.stored = stored;
        this.random = random;
    }

    /**
     * Sets the range of {@link PacketIds} for this run of the service. Call it before the first connection, from any
     * thread.
     */
    void usePacketIdRange(int range) {
        packetIdRange = range;
    }

    /**
     * The maximum number of sessions to restore at startup. It is twice the limit on offline sessions, because after a
     * crash the file also holds the sessions of the clients that were connected. Thread-safe.
     */
    int maxRestored() {
        return (int) Math.min(Integer.MAX_VALUE, 2L * maxOffline.getAsInt());
    }

    /** Adds the sessions of the last run as disconnected ones. Call it once, before the first connection. */
    void restore(List<StoredSession> oldestFirst, ListenerContext context) {
        for (StoredSession earlier : oldestFirst) {
            Session session = new Session(earlier.name(), newPacketIds(), context);
            session.restore(earlier);
            all.put(earlier.name(), session);
            offline.add(session);
        }
        context.loop().repeatFromNow(EXPIRY_CHECK, this::forgetExpiredSubscriptions);
    }

    void forgetExpiredSubscriptions() {
        offline.forEach(Session::forgetSubscriptionsIfExpired);
    }

    /**
     * Returns the client's session, after closing its earlier connection (MQTT 5.0 section 3.1.4).
     *
     * @param assigned whether the listener has chosen the client ID
     */
    Session takeOver(ClientName name, boolean assigned, ListenerContext context) {
        Session session = all.computeIfAbsent(
                name,
                any -> new Session(
                        name,
                        assigned
                                ? ofUnnamed.computeIfAbsent(new ClientName(name.username(), ""), user -> newPacketIds())
                                : newPacketIds(),
                        context));
        session.ifConnected(client -> client.disconnect(Disconnect.SESSION_TAKEN_OVER));
        offline.remove(session);
        ended.remove(session);
        return session;
    }

    private PacketIds newPacketIds() {
        return new PacketIds(packetIdRange, random.nextInt(PacketIds.RANGE_SIZE));
    }

    /**
     * Records that a session has lost its connection, and evicts the oldest session if there are too many.
     *
     * @param needed whether the client can resume the session, or may still acknowledge a delivery
     */
    void disconnected(Session session, boolean needed) {
        boolean keep = needed || session.publishes().unstored() > 0;
        Set<Session> group = keep ? offline : ended;
        group.add(session);
        if (group.size() > (keep ? maxOffline.getAsInt() : MAX_ENDED)) {
            Session oldest = group.iterator().next();
            group.remove(oldest);
            all.remove(oldest.name());
            stored.evict(oldest.name(), oldest.isResumable());
            oldest.publishWill();
        }
    }

    @Nullable
    Session find(ClientName name) {
        return all.get(name);
    }

    boolean isConnected(ClientName name) {
        Session session = all.get(name);
        return session != null && session.isConnected();
    }

    /** Closes a connection at the operator's request, and returns whether there was one. */
    boolean disconnect(ClientName name) {
        Session session = all.get(name);
        if (session == null || offline.contains(session) || ended.contains(session)) {
            return false;
        }
        session.ifConnected(client -> client.disconnect(Disconnect.ADMINISTRATIVE_ACTION));
        return true;
    }

    List<Session> all() {
        return List.copyOf(all.values());
    }

    void forEachConnection(Consumer<ClientHandler> action) {
        all().forEach(session -> session.ifConnected(action));
    }
}
