package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes all connections to one broker, and derives what a single connection cannot see: bans, client ID conflicts,
 * unannounced limits and failed servers. It logs these findings, and reports the current ones as warnings. A
 * <i>user</i> is a publisher or subscriber; several may share one connection. Thread-safe.
 */
final class BrokerWatch implements ConnectionObserver {

    private static final Logger log = LoggerFactory.getLogger(BrokerWatch.class);

    private static final int MAX_CLOSES = 2_048;

    private record Diagnosis(Warning warning, long untilNanos) {}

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

    private final String displayName;
    private final LongSupplier nanoTime;
    private final LoginLimit loginLimit;
    private final Consumer<BrokerSettings> onOutage;
    private final ConnectThrottle throttle = new ConnectThrottle();
    private final Failover failover;
    private final Ban ban = new Ban();
    private final AtomicInteger retryRequests = new AtomicInteger();

    /**
     * The connect budgets by client ID. A shared connection, which has the client ID of whichever user opens it, has an
     * internal name instead.
     */
    private final Map<String, ConnectBudget> budgets = new HashMap<>();

    private final List<CloseDiagnosis.Close> closes = new ArrayList<>();

    /** The diagnoses by client ID. */
    private final Map<String, Diagnosis> diagnoses = new HashMap<>();

    /** Holds the diagnoses that concern all users of the broker. {@link #warnings} derives the other warnings. */
    private final WarningRegistry registry;

    private final Map<MqttConnection, Watched> connections = Collections.synchronizedMap(new LinkedHashMap<>());

    /**
     * The warnings about substitute client IDs. They have a map of their own, because every bridge of the broker calls
     * {@link #warnings}, which must not scan all connections.
     */
    private final Map<MqttConnection, Warning> substituteIds = new LinkedHashMap<>();

    private final Set<MqttConnection> ignoringPings = new HashSet<>();
    private int unconfirmed;
    private InflightLimit inflightLimit;

    /** The server to which the two fields above apply. */
    private ServerAddress learnedAt;

    /** The broker's settings at the time of the last ban; null if there was none. */
    private @Nullable BrokerSettings banning;

    BrokerWatch(
            BrokerSettings broker,
            Network.IoThread ioThread,
            RandomGenerator random,
            Consumer<BrokerSettings> onOutage) {
        this.onOutage = onOutage;
        inflightLimit = InflightLimit.none(broker);
        learnedAt = broker.broker();
        displayName = broker.displayName();
        nanoTime = ioThread::nanoTime;
        registry = new WarningRegistry(broker.key(), log, nanoTime);
        failover = new Failover(ioThread);
        loginLimit = new LoginLimit(broker, connections.values(), ioThread, random);
    }

    Failover failover() {
        return failover;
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
        registry.log(Objects.requireNonNull(ban.warning(broker, nanoTime.getAsLong())));
    }

    private String connectionName(ConnectionSettings settings) {
        BrokerSettings broker = settings.broker();
        if (broker.link().clientid() != null) {
            return broker.link().clientid();
        }
        if (!settings.receiving() && loginLimit.appliesTo(broker)) {
            ConnectionSettings source = loginLimit.sourceSession();
            return source == null ? "\0only" : source.clientId();
        }
        int pooled = Network.pooledIndex(settings);
        return pooled < 0 ? settings.clientId() : "\0" + pooled;
    }

    /**
     * Counts the CONNECT of a probe or a check against the budget and returns true, unless the limit on connects per
     * minute forbids it now.
     */
    boolean tryConnect(ConnectionSettings settings) {
        ConnectBudget budget = budget(settings);
        long now = nanoTime.getAsLong();
        boolean allowed = budget.untilAllowed(settings.broker(), now).isZero();
        if (allowed) {
            budget.count(now);
        }
        return allowed;
    }

    /** Attributes a refusal of the credentials to a ban, if a ban seems to be active. */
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
            Warning substituted = substituteIdWarning(watched.settings.clientId(), clientId);
            registry.log(substituted);
            substituteIds.put(connection, substituted);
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
        // A connection that has already been removed keeps reporting while it disconnects, and must not be added again.
        if (!ignores) {
            ignoringPings.remove(connection);
        } else if (connections.containsKey(connection) && ignoringPings.add(connection)) {
            registry.log(pingWarning());
        }
    }

    @Override
    public boolean holdsPublishing() {
        return loginLimit.isChecking();
    }

    @Override
    public boolean isLeaving(ConnectionSettings settings) {
        return !settings.server().equals(failover.server(settings.broker()));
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
        if (!learnedAt.equals(failover.server(broker))) {
            learnedAt = failover.server(broker);
            unconfirmed = 0;
            inflightLimit = InflightLimit.none(broker);
        } else if (!broker.subscribesLike(inflightLimit.broker())) {
            inflightLimit = InflightLimit.none(broker);
        }
        return announced.withInflightAtMost(inflightLimit.messages(), inflightLimit.qos2());
    }

    @Override
    public synchronized void inflightExceeded(MqttConnection connection, int messages, int qos2) {
        inflightLimit = inflightLimit.below(messages, qos2);
        inflightLimit.warning().ifPresent(registry::log);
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
        boolean besideOwnConnect = loginLimit.lost(watched, facts) || isAlsoAtAnotherServer(watched.settings);
        closes.add(new CloseDiagnosis.Close(now, facts, besideOwnConnect));
        diagnoses.values().removeIf(diagnosis -> now - diagnosis.untilNanos >= 0);
        Warning warning = CloseDiagnosis.of(
                watched.settings.broker(), closes, loginLimit.isImposed() && !loginLimit.isChecking());
        if (warning == null) {
            diagnoses.remove(facts.clientId());
            return;
        }
        Duration visible = CloseDiagnosis.PERIOD.plus(facts.idle());
        diagnoses.put(facts.clientId(), new Diagnosis(warning, now + visible.toNanos()));
        // A conflict concerns one client ID, so its connection reports it.
        if (!warning.is(WarningKind.CLIENT_ID_CONFLICT)) {
            registry.raise(warning, visible);
        }
    }

    /**
     * Whether this client ID is moving to, or also connected at, another server of the broker. If the servers are nodes
     * of a cluster, the new connection takes the session over, which is not a conflict with another client.
     */
    private boolean isAlsoAtAnotherServer(ConnectionSettings lost) {
        return isLeaving(lost)
                || connections.values().stream()
                        .map(other -> other.settings)
                        .anyMatch(other -> other.clientId().equals(lost.clientId())
                                && !other.server().equals(lost.server()));
    }

    /** Returns the diagnosis of this client's last disconnect; null if there is none. */
    synchronized @Nullable Warning diagnosis(String clientId) {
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
    synchronized List<Warning> warnings(BrokerSettings broker) {
        long now = nanoTime.getAsLong();
        List<Warning> warnings = new ArrayList<>(registry.active());
        if (loginLimit.isImposed() && !registry.isActive(WarningKind.CONNECTIONS_DISPLACED)) {
            warnings.add(0, loginLimit.warning());
        }
        warnings.addAll(failover.warnings(broker, throttle.hasConnection(failover.server(broker))));
        Warning banned = banning == null ? null : ban.warning(banning, now);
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

    private Warning pingWarning() {
        String effect = "UNSUBSCRIBE confirms QoS 0 messages and keeps the connection alive";
        if (unconfirmed >= UNCONFIRMED_FOR_QOS_1) {
            effect = "QoS 0 messages are published with QoS 1 to confirm them, and idle connections time out";
        }
        return WarningKind.PINGS_IGNORED.with(
                displayName + " does not respond to PINGREQ, so " + effect,
                "Check the broker, and any gateway in front of it");
    }

    private Warning substituteIdWarning(String refused, String used) {
        return WarningKind.CLIENT_ID_SUBSTITUTED.with(
                "%s refuses the client ID '%s', so '%s' is used"
                        .formatted(displayName, Printable.of(refused), Printable.of(used)),
                "No action is needed if the broker forbids dots, as NATS does; otherwise allow the first ID");
    }
}
