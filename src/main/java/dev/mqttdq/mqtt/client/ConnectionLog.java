package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the start and the end of an outage, in one line each for a group of connections. A disconnect after which the
 * first attempt succeeds is a single line. On a flapping link, only ever longer outages are logged, and the others are
 * summarized. It also reports the MQTT version that the group uses. Thread-safe.
 */
public final class ConnectionLog {

    private static final Logger log = LoggerFactory.getLogger(ConnectionLog.class);
    /** The cause of an outage may change, but is logged again only at intervals that double from this one. */
    private static final long BETWEEN_REASONS = Duration.ofMinutes(1).toNanos();

    private static final long MAX_BETWEEN_REASONS = Duration.ofHours(1).toNanos();

    /**
     * This many outages in a row are logged without delay. The count starts over when the link stays up for
     * {@link #STABLE}.
     */
    private static final int OUTAGES_LOGGED_AT_ONCE = 3;

    private static final long STABLE = Duration.ofMinutes(5).toNanos();

    /** A further outage is logged only when it has lasted this long. The time doubles with each logged outage. */
    private static final long NOTABLE_OUTAGE = Duration.ofMinutes(1).toNanos();

    private static final int MAX_DOUBLINGS = 4;

    private record Negotiated(ServerAddress broker, ProtocolVersion version, boolean downgraded) {}

    private final String name;
    private final LongSupplier nanoTime;
    private final RepeatedWarning blips;
    private final Set<Object> down = new HashSet<>();
    private final Map<Object, Negotiated> open = new LinkedHashMap<>();
    /** The cause of the latest disconnect; null if there was none. */
    private @Nullable String lost;
    /** The last logged cause of the outage; null if there is no outage. */
    private @Nullable String logged;

    private boolean refusalLogged;
    private boolean downgradeLogged;
    private long loggedAt;
    private long since;
    private long betweenReasons;
    private long upSince;
    private int loggedOutages;

    /** @param name of the bridge, or of whatever else the connections are for */
    public ConnectionLog(String name, LongSupplier nanoTime) {
        this.name = name;
        this.nanoTime = nanoTime;
        blips = new RepeatedWarning(nanoTime, reconnects -> {
            if (reconnects > OUTAGES_LOGGED_AT_ONCE) {
                log.info("{}: the connection has stopped flapping, after {} reconnects", name, reconnects);
            }
        });
        upSince = nanoTime.getAsLong();
    }

    synchronized void disconnected(Object connection, ServerAddress broker, RemoteException reason) {
        long now = nanoTime.getAsLong();
        if (down.isEmpty()) {
            since = now;
            betweenReasons = BETWEEN_REASONS;
            if (now - upSince >= STABLE) {
                loggedOutages = 0;
                refusalLogged = false;
            }
        }
        down.add(connection);
        open.remove(connection);
        // The line names the server itself, and the same failure at a fallback server is no new cause.
        String why = String.valueOf(reason.getMessage()).replace(" at " + broker, "");
        // A refusal needs the operator, so an outage just before it does not delay the log line.
        boolean firstRefusal = reason.reason() == Reason.REASON_CODE && !refusalLogged;
        if (reason.reason() != Reason.CONNECT_FAILED && reason.reason() != Reason.REASON_CODE) {
            lost = why;
        } else if (!firstRefusal && logged == null && now - since < notableOutage()) {
            lost = why;
        } else if (logged == null || firstRefusal || !why.equals(logged) && now - loggedAt >= betweenReasons) {
            if (logged == null) {
                loggedOutages++;
            } else if (!firstRefusal) {
                betweenReasons = Math.min(2 * betweenReasons, MAX_BETWEEN_REASONS);
            }
            refusalLogged |= firstRefusal;
            logged = why;
            loggedAt = now;
            log.warn("{}: cannot connect to {} ({}); retrying", name, broker, why);
        }
    }

    private long notableOutage() {
        int further = loggedOutages - OUTAGES_LOGGED_AT_ONCE;
        return further < 0 ? 0 : NOTABLE_OUTAGE << Math.min(further, MAX_DOUBLINGS);
    }

    synchronized void connected(Object connection, ServerAddress broker) {
        if (!down.remove(connection) || !down.isEmpty()) {
            return;
        }
        if (logged != null) {
            long seconds = Duration.ofNanos(nanoTime.getAsLong() - since).toSeconds();
            log.info("{}: reconnected to {} after {} s", name, broker, seconds);
        } else {
            String why = lost;
            blips.warn(more ->
                    log.info("{}: reconnected to {} ({}){}", name, broker, why, RepeatedWarning.suppressed(more)));
        }
        upSince = nanoTime.getAsLong();
        logged = null;
        refusalLogged &= loggedOutages >= OUTAGES_LOGGED_AT_ONCE;
        lost = null;
    }

    /**
     * A connection is open. Logs only the start and the end of a downgrade.
     *
     * @param downgraded whether it should have used MQTT 5
     */
    synchronized void negotiated(Object connection, ServerAddress broker, ProtocolVersion version, boolean downgraded) {
        open.put(connection, new Negotiated(broker, version, downgraded));
        if (!downgraded && !downgradeLogged) {
            // The search below is skipped, because it would visit thousands of connections for each new one.
            return;
        }
        Warning downgrade = downgrade();
        if (downgrade != null && !downgradeLogged) {
            log.warn("{}: {}. {}", name, downgrade.message(), downgrade.advice());
        } else if (downgrade == null && downgradeLogged) {
            log.info("{}: connected to {} with MQTT 5 again", name, broker);
        }
        downgradeLogged = downgrade != null;
    }

    /** The lowest version among the open connections; null if none is open. */
    public synchronized @Nullable ProtocolVersion version() {
        return open.values().stream()
                .map(Negotiated::version)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Null unless an open connection should have used MQTT 5 and does not. */
    public synchronized @Nullable Warning downgrade() {
        return open.values().stream()
                .filter(Negotiated::downgraded)
                .findFirst()
                .map(
                        connection -> WarningKind.PROTOCOL_DOWNGRADED.with(
                                "the connection to " + connection.broker
                                        + " uses MQTT 3.1.1 instead of MQTT 5, so rejected messages are not reported and properties are lost",
                                "MQTT 5 is retried periodically. To rule out a downgrade, set proto_ver = v5 without proto_fallback"))
                .orElse(null);
    }

    /** The connection is no longer wanted. */
    synchronized void stopped(Object connection) {
        down.remove(connection);
        open.remove(connection);
    }
}
