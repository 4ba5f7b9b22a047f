package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.Qos0Confirmation;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Draws conclusions from all connections to one broker, logs them, and reports those that still hold. Thread-safe. */
final class BrokerWatch implements ConnectionObserver {

    private static final Logger log = LoggerFactory.getLogger(BrokerWatch.class);

    /** A conclusion that each new connection draws again is logged once in this time. */
    private static final long LOG_INTERVAL = Duration.ofHours(1).toNanos();

    private static final class Watched {
        final ConnectionSettings settings;
        final long startedAt;

        /** Null until the broker accepts the connection. */
        @Nullable
        String clientId;

        boolean ignoresPings;

        Watched(ConnectionSettings settings, long startedAt) {
            this.settings = settings;
            this.startedAt = startedAt;
        }

        boolean hasSubstituteId() {
            return clientId != null && !clientId.equals(settings.clientId());
        }
    }

    private final String key;
    private final String called;
    private final LongSupplier nanoTime;
    private final LoginLimit loginLimit;
    private final ConnectThrottle throttle = new ConnectThrottle();
    private final IdleTimeoutDetector idleTimeouts = new IdleTimeoutDetector();
    private final DisplacementDetector displacements = new DisplacementDetector();
    private final Map<MqttConnection, Watched> connections = new LinkedHashMap<>();
    private final Map<String, Long> loggedAt = new HashMap<>();

    /** Copies for {@link #warnings}, which every bridge of the broker calls. */
    private @Nullable LinkWarning substituteId;

    private int ignoringPings;
    private Qos0Confirmation confirmation = Qos0Confirmation.WORKS;

    BrokerWatch(BrokerSettings broker, Network.IoThread ioThread, RandomGenerator random) {
        key = broker.key();
        called = broker.called();
        nanoTime = ioThread::nanoTime;
        loginLimit = new LoginLimit(ioThread, random, this);
    }

    ConnectThrottle throttle() {
        return throttle;
    }

    LoginLimit loginLimit() {
        return loginLimit;
    }

    ConnectionSettings observing(ConnectionSettings settings) {
        return settings.with(settings.options().withObserver(this));
    }

    private Watched of(MqttConnection connection) {
        return Objects.requireNonNull(connections.get(connection));
    }

    @Override
    public synchronized void connecting(MqttConnection connection, ConnectionSettings settings) {
        long now = nanoTime.getAsLong();
        connections.put(connection, new Watched(settings, now));
        displacements.connecting(connection, settings.server(), settings.clientId(), now);
    }

    @Override
    public synchronized void accepted(MqttConnection connection, String clientId) {
        Watched watched = of(connection);
        watched.clientId = clientId;
        throttle.opened(watched.settings.server());
        displacements.accepted(connection, nanoTime.getAsLong());
        checkLoginLimit();
        if (watched.hasSubstituteId()) {
            substituteId = log(substituteIdWarning(watched));
        }
    }

    @Override
    public synchronized void attemptFailed(MqttConnection connection, RemoteException reason, int sockets) {
        Watched watched = of(connection);
        throttle.failed(watched.settings.server(), reason, sockets, watched.startedAt, nanoTime.getAsLong());
    }

    @Override
    public synchronized void ignoresPings(MqttConnection connection, boolean ignores) {
        // A connection that is disconnecting still samples its pings.
        Watched watched = connections.get(connection);
        if (watched != null && watched.ignoresPings != ignores) {
            watched.ignoresPings = ignores;
            ignoringPings += ignores ? 1 : -1;
            if (ignores) {
                log(pingWarning());
            }
        }
    }

    @Override
    public synchronized Qos0Confirmation qos0Confirmation() {
        return confirmation;
    }

    @Override
    public synchronized void observed(Qos0Confirmation evidence) {
        if (evidence == Qos0Confirmation.WORKS || evidence.compareTo(confirmation) > 0) {
            confirmation = evidence;
        }
    }

    @Override
    public synchronized RemoteException lost(MqttConnection connection, RemoteException reason, Duration idle) {
        long now = nanoTime.getAsLong();
        ConnectionSettings settings = of(connection).settings;
        boolean takenOver = reason.code() == ReasonCodes.SESSION_TAKEN_OVER;
        boolean unexplained = reason.code() == 0 && (reason.isHangUp() || reason.mayRefuseSubscription());
        if ((takenOver || unexplained)
                && LoginLimit.mayApplyTo(settings.broker())
                && displacements.closedByBroker(connection, takenOver, now)) {
            checkLoginLimit();
            return RemoteException.explainedClose(
                    "the broker closed it while this service opened another connection with the same credentials");
        }
        if (unexplained && idleTimeouts.closed(idle, now)) {
            Duration timeout = Objects.requireNonNull(idleTimeouts.timeout(now));
            log(idleWarning(timeout));
            return RemoteException.explainedClose("closed again after %d s without traffic, probably by an idle timeout"
                    .formatted(timeout.toSeconds()));
        }
        return reason;
    }

    @Override
    public synchronized void closed(MqttConnection connection) {
        displacements.closed(connection, nanoTime.getAsLong());
        Watched watched = connections.remove(connection);
        if (watched == null || watched.clientId == null) {
            return;
        }
        throttle.closed(watched.settings.server());
        ignoringPings -= watched.ignoresPings ? 1 : 0;
        if (watched.hasSubstituteId()) {
            substituteId = connections.values().stream()
                    .filter(Watched::hasSubstituteId)
                    .findFirst()
                    .map(this::substituteIdWarning)
                    .orElse(null);
        }
    }

    private void checkLoginLimit() {
        if (!displacements.showsLimit(nanoTime.getAsLong())) {
            return;
        }
        if (loginLimit.impose()) {
            displacements.restart();
            log(singleConnectionWarning());
        } else {
            log(displacedWarning());
        }
    }

    /** The settings of a connection that is open; null if there is none. */
    synchronized @Nullable ConnectionSettings anyOpen() {
        return connections.values().stream()
                .filter(watched -> watched.clientId != null)
                .findFirst()
                .map(watched -> watched.settings)
                .orElse(null);
    }

    /** Ends a check of the {@link LoginLimit}. Returns whether its connection has lasted beside another. */
    synchronized boolean endCheck(MqttConnection check) {
        displacements.restart();
        return displacements.coexists(check, nanoTime.getAsLong());
    }

    /** Most severe first. */
    synchronized List<LinkWarning> warnings() {
        long now = nanoTime.getAsLong();
        List<LinkWarning> warnings = new ArrayList<>();
        if (loginLimit.isImposed()) {
            warnings.add(displacements.showsLimit(now) ? displacedWarning() : singleConnectionWarning());
        }
        Duration timeout = idleTimeouts.timeout(now);
        if (timeout != null) {
            warnings.add(idleWarning(timeout));
        }
        if (ignoringPings > 0 || confirmation == Qos0Confirmation.MISSING) {
            warnings.add(pingWarning());
        }
        if (substituteId != null) {
            warnings.add(substituteId);
        }
        return warnings;
    }

    private LinkWarning singleConnectionWarning() {
        return new LinkWarning(
                "single_connection",
                called
                        + " closes a connection when another one with the same credentials opens, so all bridges share one",
                "No action is needed. To share one connection for good, set " + key + ".clientid");
    }

    private LinkWarning displacedWarning() {
        return new LinkWarning(
                "connections_displaced",
                called
                        + " allows one connection for these credentials, and several source sessions keep displacing each other",
                "Set " + key + ".clientid, so that all bridges subscribe in one session",
                true);
    }

    private LinkWarning idleWarning(Duration timeout) {
        return new LinkWarning(
                "idle_timeout",
                "connections to %s are closed after %d s without traffic, probably by the idle timeout of a proxy, a firewall or the broker"
                        .formatted(called, timeout.toSeconds()),
                "Set keepalive_s below %d in %s and its bridges, or raise the timeout. If that does not help, check for another client with the same client ID"
                        .formatted(timeout.toSeconds(), key));
    }

    private LinkWarning pingWarning() {
        return new LinkWarning(
                "pings_ignored",
                called + " does not respond to PINGREQ, so "
                        + (confirmation == Qos0Confirmation.MISSING
                                ? "QoS 0 messages are published with QoS 1 to confirm them, and idle connections time out"
                                : "UNSUBSCRIBE confirms QoS 0 messages and keeps the connection alive"),
                "Check the broker, and any gateway in front of it");
    }

    private LinkWarning substituteIdWarning(Watched watched) {
        return new LinkWarning(
                "client_id_substituted",
                "%s refuses the client ID '%s', so '%s' is used"
                        .formatted(
                                called,
                                Printable.of(watched.settings.clientId()),
                                Printable.of(String.valueOf(watched.clientId))),
                "No action is needed if the broker forbids dots, as NATS does; otherwise allow the first ID");
    }

    private LinkWarning log(LinkWarning warning) {
        long now = nanoTime.getAsLong();
        Long last = loggedAt.get(warning.kind());
        if (last == null || now - last >= LOG_INTERVAL) {
            loggedAt.put(warning.kind(), now);
            log.warn("{}: {}. {}", key, warning.message(), warning.advice());
        }
        return warning;
    }
}
