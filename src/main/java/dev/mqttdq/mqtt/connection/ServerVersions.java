package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.VersionStore;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What connection attempts have shown about each server's support for MQTT 5. Thread-safe. */
public final class ServerVersions {
    /**
     * A server must accept only MQTT 3.1.1 for this long before connections fall back. That version does not report
     * rejected messages, so a transient fault must not cause the fallback.
     */
    private static final long PATIENCE_NANOS = Duration.ofMinutes(1).toNanos();

    /** Bounds the map, because connection tests may name any server. */
    private static final int MAX_SERVERS = 1_024;

    private static final class Server {
        /** Null while unknown. */
        @Nullable
        ProtocolVersion version;

        /** The time since which every attempt has succeeded with MQTT 3.1.1 only; null if the last one did not. */
        @Nullable
        Long onlyV4SinceNanos;

        boolean ignoredV5;

        /** The time since which no CONNECT has had a CONNACK; null after an accepted one. */
        @Nullable
        Long unansweredSinceNanos;
    }

    private final Map<ServerAddress, Server> leastRecentFirst = new LinkedHashMap<>(16, 0.75f, true);
    private @Nullable VersionStore store;

    public synchronized void storeIn(VersionStore store) {
        this.store = store;
    }

    private Server of(ServerAddress address) {
        Server server = leastRecentFirst.computeIfAbsent(address, any -> new Server());
        if (leastRecentFirst.size() > MAX_SERVERS) {
            leastRecentFirst.remove(leastRecentFirst.keySet().iterator().next());
        }
        return server;
    }

    /**
     * Begins a negotiation. Returns whether the last MQTT 5 CONNECT got no response, for which the version may be to
     * blame.
     */
    synchronized boolean begin(ServerAddress address) {
        Server server = of(address);
        if (server.version == null && store != null) {
            store.load(address, stored -> restore(server, stored));
        }
        return server.ignoredV5 && server.version != ProtocolVersion.V5;
    }

    private synchronized void restore(Server server, ProtocolVersion stored) {
        if (server.version == null) {
            server.version = stored;
        }
    }

    synchronized boolean hasAcceptedV5(ServerAddress address) {
        return of(address).version == ProtocolVersion.V5;
    }

    synchronized void established(ServerAddress address, ProtocolVersion version) {
        Server server = of(address);
        if (server.version != version && store != null) {
            store.save(address, version);
        }
        server.version = version;
        server.unansweredSinceNanos = null;
    }

    /** Records that a CONNECT got no CONNACK. Returns for how long the server's CONNECTs have been unanswered. */
    synchronized Duration unanswered(ServerAddress address, long nowNanos) {
        Server server = of(address);
        if (server.unansweredSinceNanos == null) {
            server.unansweredSinceNanos = nowNanos;
        }
        return Duration.ofNanos(nowNanos - server.unansweredSinceNanos);
    }

    /** An attempt has failed without any sign that MQTT 3.1.1 would work. */
    synchronized void failed(ServerAddress address, boolean ignoredV5) {
        Server server = of(address);
        server.onlyV4SinceNanos = null;
        server.ignoredV5 = ignoredV5;
    }

    /** The server has accepted MQTT 3.1.1, and then failed MQTT 5 without a reason. Returns whether to fall back. */
    synchronized boolean onlyV4Accepted(ServerAddress address, long nowNanos) {
        Server server = of(address);
        if (server.onlyV4SinceNanos == null) {
            server.onlyV4SinceNanos = nowNanos;
        }
        if (server.version == null && nowNanos - server.onlyV4SinceNanos >= PATIENCE_NANOS) {
            established(address, ProtocolVersion.V4);
        }
        return server.version == ProtocolVersion.V4;
    }
}
