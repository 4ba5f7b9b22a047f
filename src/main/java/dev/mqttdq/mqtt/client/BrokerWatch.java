package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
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

    private static final int MAX_CLOSES = 2_048;

    private record Diagnosis(LinkWarning warning, long untilNanos) {}

    /** One connection or attempt. The {@link LoginLimit} reads the volatile fields under its own lock. */
    static final class Watched {
        final MqttConnection connection;
        final ConnectionSettings settings;
        private final long startedAt;
        private final BudgetObserver budget;

        volatile @Nullable Long acceptedAtNanos;
        volatile @Nullable Disconnect end;

        private Watched(MqttConnection connection, ConnectionSettings settings, BudgetObserver budget, long startedAt) {
            this.budget = budget;
            this.connection = connection;
            this.settings = settings;
            this.startedAt = startedAt;
        }
    }

    private final String key;
    private final String displayName;
    private final LongSupplier nanoTime;
    private final LoginLimit loginLimit;
    private final Consumer<BrokerSettings> onOutage;
    private final ConnectThrottle throttle = new ConnectThrottle();
    private final Ban ban = new Ban();
    private final AtomicInteger retryRequests = new AtomicInteger();

    /** The budgets by client ID, or by the name of a connection whose ID is that of the user who opens it. */
    private final Map<String, ConnectBudget> budgets = new HashMap<>();

    private final List<CloseDiagnosis.Close> closes = new ArrayList<>();

    /** The diagnoses by client ID. */
    private final Map<String, Diagnosis> diagnoses = new HashMap<>();

    /** The latest one of each kind that concerns all users of the broker. */
    private final Map<String, Diagnosis> shown = new TreeMap<>();

    private final Map<MqttConnection, Watched> connections = Collections.synchronizedMap(new LinkedHashMap<>());
    private final Map<String, Long> loggedAt = new HashMap<>();

    /** These are kept apart from the other connections, because every bridge of the broker calls {@link #warnings}. */
    private final Map<MqttConnection, LinkWarning> substituteIds = new LinkedHashMap<>();

    private final Set<MqttConnection> ignoringPings = new HashSet<>();
    private int unconfirmed;
    private InflightLimit inflightLimit;

    /** The settings at the last ban; null if there was none. */
    private @Nullable BrokerSettings banning;

    BrokerWatch(
            BrokerSettings broker,
            Network.IoThread ioThread,
            RandomGenerator random,
            Consumer<BrokerSettings> onOutage) {
        this.onOutage = onOutage;
        key = broker.key();
        inflightLimit = InflightLimit.none(broker);
        displayName = broker.displayName();
        nanoTime = ioThread::nanoTime;
        loginLimit = new LoginLimit(broker, connections.values(), ioThread, random);
    }

    ConnectThrottle throttle() {
        return throttle;
    }

    /** See {@link ConnectDelay#endBackOff}. */
    void requestRetry() {
        throttle.requestRetry();
        retryRequests.incrementAndGet();
    }

    /** How often {@link #requestRetry} has been called. The waiting connections poll it. */
    int retryRequests() {
        return retryRequests.get();
    }

    LoginLimit loginLimit() {
        return loginLimit;
    }

    /** The budget of the connection that {@link Network} gives to a user with these settings. */
    synchronized ConnectBudget budget(ConnectionSettings settings) {
        String name = connectionName(settings);
        long now = nanoTime.getAsLong();
        if (!budgets.containsKey(name)) {
            budgets.values().removeIf(budget -> budget.isUnused(now));
        }
        ConnectBudget budget = budgets.computeIfAbsent(name, any -> newBudget());
        if (settings.receiving()) {
            budget.usedBySubscriber();
        }
        return budget;
    }

    ConnectBudget newBudget() {
        return new ConnectBudget(ban, nanoTime.getAsLong());
    }

    /** Creates the observer that charges one connection to the budget. */
    BudgetObserver charging(ConnectBudget budget, BrokerSettings broker) {
        return new BudgetObserver(broker, budget, ban, this::banned, nanoTime);
    }

    private synchronized void banned(BrokerSettings broker) {
        banning = broker;
        log(Objects.requireNonNull(ban.warning(broker, nanoTime.getAsLong())));
    }

    private String connectionName(ConnectionSettings settings) {
        BrokerSettings broker = settings.broker();
        if (broker.link().clientid() != null) {
            return broker.link().clientid();
        }
        if (!settings.receiving() && loginLimit.appliesTo(broker)) {
            ConnectionSettings source = loginLimit.sourceSessionFor(settings);
            return source == null ? "\0only" : source.clientId();
        }
        int pooled = Network.pooledIndex(settings);
        return pooled < 0 ? settings.clientId() : "\0" + pooled;
    }

    /** Counts a CONNECT beside the supervised ones, and returns true, unless the hard limit forbids it now. */
    boolean tryConnect(ConnectionSettings settings) {
        ConnectBudget budget = budget(settings);
        long now = nanoTime.getAsLong();
        boolean allowed = budget.untilAllowed(settings.broker(), now).isZero();
        if (allowed) {
            budget.count(now);
        }
        return allowed;
    }

    /** Attributes a refusal of the credentials to a ban while there seems to be one. */
    RemoteException explain(RemoteException reason) {
        return reason.refusesCredentials() && ban.isActive(nanoTime.getAsLong()) ? reason.asPossibleBan() : reason;
    }

    ConnectionSettings observing(ConnectionSettings settings) {
        return settings.with(settings.options().withObserver(this));
    }

    private Watched of(MqttConnection connection) {
        return Objects.requireNonNull(connections.get(connection));
    }

    @Override
    public synchronized void connecting(MqttConnection connection, ConnectionSettings settings) {
        BudgetObserver budget = charging(budget(settings), settings.broker());
        budget.connecting(connection, settings);
        connections.put(connection, new Watched(connection, settings, budget, nanoTime.getAsLong()));
    }

    @Override
    public synchronized Duration untilAllowed(MqttConnection connection, boolean reopening) {
        return of(connection).budget.untilAllowed(connection, reopening);
    }

    @Override
    public synchronized void accepted(MqttConnection connection, String clientId) {
        Watched watched = of(connection);
        watched.acceptedAtNanos = nanoTime.getAsLong();
        throttle.opened(watched.settings.server());
        watched.budget.accepted(connection, clientId);
        if (!clientId.equals(watched.settings.clientId())) {
            substituteIds.put(connection, log(substituteIdWarning(watched.settings.clientId(), clientId)));
        }
    }

    @Override
    public synchronized void attemptFailed(MqttConnection connection, RemoteException reason, int sockets) {
        Watched watched = of(connection);
        long now = nanoTime.getAsLong();
        throttle.failed(watched.settings.server(), reason, sockets, watched.startedAt, now);
        watched.budget.attemptFailed(connection, reason, sockets);
    }

    @Override
    public synchronized void ignoresPings(MqttConnection connection, boolean ignores) {
        // A connection that is disconnecting still samples its pings.
        if (!ignores) {
            ignoringPings.remove(connection);
        } else if (connections.containsKey(connection) && ignoringPings.add(connection)) {
            log(pingWarning());
        }
    }

    @Override
    public boolean holdsPublishing() {
        return loginLimit.isChecking();
    }

    @Override
    public synchronized int unconfirmedConnections() {
        return unconfirmed;
    }

    @Override
    public synchronized void countUnconfirmed(int count) {
        unconfirmed = count == 0 ? 0 : Math.max(unconfirmed, count);
    }

    @Override
    public synchronized Connack limit(MqttConnection connection, Connack announced) {
        BrokerSettings broker = of(connection).settings.broker();
        if (!broker.equals(inflightLimit.broker())) {
            inflightLimit = InflightLimit.none(broker);
        }
        return announced.withInflightAtMost(inflightLimit.messages(), inflightLimit.qos2());
    }

    @Override
    public synchronized void inflightExceeded(MqttConnection connection, int messages, int qos2) {
        inflightLimit = inflightLimit.below(messages, qos2);
        inflightLimit.warning().ifPresent(this::log);
    }

    @Override
    public synchronized void lost(MqttConnection connection, Disconnect facts) {
        long now = nanoTime.getAsLong();
        Watched watched = of(connection);
        watched.end = facts;
        if (connections.values().stream().noneMatch(other -> other.acceptedAtNanos != null && other.end == null)) {
            onOutage.accept(watched.settings.broker());
        }
        watched.budget.lost(connection, facts);
        if (closes.size() == MAX_CLOSES) {
            closes.remove(0);
        }
        closes.add(new CloseDiagnosis.Close(now, facts, loginLimit.lost(watched, facts)));
        diagnoses.values().removeIf(diagnosis -> now - diagnosis.untilNanos >= 0);
        LinkWarning warning = CloseDiagnosis.of(
                watched.settings.broker(), closes, loginLimit.isImposed() && !loginLimit.isChecking());
        if (warning == null) {
            diagnoses.remove(facts.clientId());
            return;
        }
        Diagnosis diagnosis = new Diagnosis(
                warning, now + CloseDiagnosis.PERIOD.plus(facts.idle()).toNanos());
        diagnoses.put(facts.clientId(), diagnosis);
        if (!warning.kind().equals(CloseDiagnosis.CONFLICT)) {
            shown.put(log(warning).kind(), diagnosis);
        }
    }

    /** Returns the diagnosis of this client's last disconnect; null if there is none. */
    synchronized @Nullable LinkWarning diagnosis(String clientId) {
        Diagnosis diagnosis = diagnoses.get(clientId);
        return diagnosis == null ? null : diagnosis.warning;
    }

    @Override
    public synchronized void closed(MqttConnection connection) {
        ignoringPings.remove(connection);
        substituteIds.remove(connection);
        Watched watched = connections.remove(connection);
        if (watched == null) {
            return;
        }
        watched.budget.closed(connection);
        if (watched.acceptedAtNanos != null) {
            throttle.closed(watched.settings.server());
        }
    }

    /** Most severe first. */
    synchronized List<LinkWarning> warnings() {
        long now = nanoTime.getAsLong();
        List<LinkWarning> warnings = new ArrayList<>();
        shown.values().removeIf(diagnosis -> now - diagnosis.untilNanos >= 0);
        shown.values().forEach(diagnosis -> warnings.add(diagnosis.warning));
        if (loginLimit.isImposed() && warnings.stream().noneMatch(LinkWarning::losesIncoming)) {
            warnings.add(0, loginLimit.warning());
        }
        LinkWarning banned = banning == null ? null : ban.warning(banning, now);
        if (banned != null) {
            warnings.add(banned);
        }
        if (!ignoringPings.isEmpty() || unconfirmed >= UNCONFIRMED_FOR_QOS_1) {
            warnings.add(pingWarning());
        }
        inflightLimit.warning().ifPresent(warnings::add);
        substituteIds.values().stream().findFirst().ifPresent(warnings::add);
        return warnings;
    }

    private LinkWarning pingWarning() {
        return new LinkWarning(
                "pings_ignored",
                displayName + " does not respond to PINGREQ, so "
                        + (unconfirmed >= UNCONFIRMED_FOR_QOS_1
                                ? "QoS 0 messages are published with QoS 1 to confirm them, and idle connections time out"
                                : "UNSUBSCRIBE confirms QoS 0 messages and keeps the connection alive"),
                "Check the broker, and any gateway in front of it");
    }

    private LinkWarning substituteIdWarning(String refused, String used) {
        return new LinkWarning(
                "client_id_substituted",
                "%s refuses the client ID '%s', so '%s' is used"
                        .formatted(displayName, Printable.of(refused), Printable.of(used)),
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
