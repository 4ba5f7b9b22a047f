package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.ServerAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Detects that a broker closes one of this service's connections whenever it accepts another. It counts such displacements in a row:
 * a close without a new connection, or connections that are open side by side, restart the count. Not thread-safe.
 */
final class DisplacementDetector {

    /** How long a broker, which may be a cluster, takes at most to close the earlier connection. */
    static final Duration WINDOW = Duration.ofSeconds(3);

    private static final int DISPLACEMENTS_FOR_LIMIT = 3;

    /** Connections that start together and fail together are one observation. Reconnects are further apart. */
    private static final long SEPARATE = Duration.ofMillis(500).toNanos();

    private static final long RECENT = Duration.ofMinutes(5).toNanos();

    private static final class Connection {
        final ServerAddress server;
        final String clientId;
        final long startedAt;
        boolean accepted;
        long acceptedAt;
        /** Another connection has closed during this one's attempt. */
        boolean displacing;

        Connection(ServerAddress server, String clientId, long startedAt) {
            this.server = server;
            this.clientId = clientId;
            this.startedAt = startedAt;
        }

        boolean isEstablished(long now) {
            return accepted && now - acceptedAt > WINDOW.toNanos();
        }

        /** A takeover of the same client ID is normal. */
        boolean competesWith(Connection other) {
            return server.equals(other.server) && !clientId.equals(other.clientId);
        }
    }

    private final Map<Object, Connection> connections = new LinkedHashMap<>();
    private int displacements;
    private long lastDisplacement;

    void connecting(Object connection, ServerAddress server, String clientId, long now) {
        connections.put(connection, new Connection(server, clientId, now));
    }

    void accepted(Object key, long now) {
        Connection connection = Objects.requireNonNull(connections.get(key));
        connection.accepted = true;
        connection.acceptedAt = now;
        if (connection.displacing) {
            count(now);
        }
    }

    /**
     * The broker has closed an accepted connection. Returns whether a new one has displaced it.
     *
     * @param takenOver whether the broker said so
     */
    boolean closedByBroker(Object key, boolean takenOver, long now) {
        Connection lost = Objects.requireNonNull(connections.get(key));
        List<Connection> others =
                connections.values().stream().filter(lost::competesWith).toList();
        if (others.isEmpty()
                || others.stream()
                        .anyMatch(other -> other.isEstablished(now)
                                || (other.accepted && lost.startedAt - other.acceptedAt > SEPARATE))) {
            displacements = 0;
            return false;
        }
        long open = others.stream().filter(other -> other.accepted).count();
        if (open == 0) {
            others.forEach(other -> other.displacing = true);
        } else if (open == 1) {
            count(now);
        } else {
            displacements = 0;
        }
        return open <= 1 || takenOver;
    }

    void closed(Object connection, long now) {
        if (displacements > 0 && coexists(connection, now)) {
            displacements = 0;
        }
        connections.remove(connection);
    }

    /** Whether this connection and another have been open side by side for longer than the {@link #WINDOW}. */
    boolean coexists(Object key, long now) {
        Connection connection = connections.get(key);
        return connection != null
                && connection.isEstablished(now)
                && connections.values().stream()
                        .anyMatch(other -> other.isEstablished(now) && other.competesWith(connection));
    }

    private void count(long now) {
        if (displacements == 0 || now - lastDisplacement >= SEPARATE) {
            displacements = (isRecent(now) ? displacements : 0) + 1;
            lastDisplacement = now;
        }
    }

    private boolean isRecent(long now) {
        return now - lastDisplacement < RECENT;
    }

    /** Whether enough recent displacements show a limit of one connection. */
    boolean showsLimit(long now) {
        return displacements >= DISPLACEMENTS_FOR_LIMIT && isRecent(now);
    }

    /** Discards the displacements so far. */
    void restart() {
        displacements = 0;
    }
}
