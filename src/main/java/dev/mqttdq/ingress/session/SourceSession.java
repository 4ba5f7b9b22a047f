package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.monitor.GrantChecks;
import dev.mqttdq.ingress.session.monitor.ResumedBacklog;
import dev.mqttdq.ingress.session.monitor.SourceDeadline;
import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.ingress.session.stored.Grants;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionServers;
import dev.mqttdq.ingress.session.stored.UndrainedSession;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Moment;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One persistent session at a source broker. It keeps the session connected, moves it through its
 * {@link SessionPhase}s, and gives each connection to the {@link FilterSubscriber} or the {@link SessionDrain}. A
 * session is ended only after its backlog is stored. If it moves to another server, the {@link FormerSessions} drain
 * what it has left behind.
 *
 * <p>Belongs to the loop; any thread may call {@link #state}.
 */
public final class SourceSession
        implements ConnectionListener<SubscribingConnection>, ConnectionScope.Listener, Intake.Session {

    /** A session at a former server counts as a backlog for this long. After that, it is a warning and a doubt. */
    public static final Duration USUAL_DRAIN = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(SourceSession.class);

    /** This many messages within the last two checks suggest that the broker has more. */
    private static final int BACKLOG_ARRIVALS = 5;

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final Intake intake;
    private final SerialLoop loop;
    private final StoredSessionMember membership;
    private final Grants grants;
    private final FilterSubscriber subscriber;
    private final SessionDrain drain;
    private final PaceWatch pace;
    private final SupervisedConnection supervisor;
    private final SessionServers servers;
    private final GrantChecks checks;

    /** Null for a previous session, because the current one drains for both. */
    private final @Nullable FormerSessions former;

    private final ResumedBacklog backlog = new ResumedBacklog();
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();

    private SessionPhase phase = SessionPhase.ACTIVE;
    private boolean started;
    private boolean banned;

    /** Whether an attempt since the last connection may have created a session without reading its CONNACK. */
    private boolean mayHaveStartedSession;

    private int disconnects;
    private long arrivalsAtLastCheck;
    private long arrivalsAtEarlierCheck;

    /** The requests on the current connection; null while disconnected. */
    private @Nullable ConnectionScope scope;

    /**
     * Establishes the age of the messages; null before the start, and if the bridge has no {@code deadline}, the age
     * beyond which it delivers no message.
     */
    private @Nullable SourceDeadline deadline;

    /**
     * Whether the latest connection attempt uses a clean start, because the session may hold messages that are too old
     * for the deadline.
     */
    private boolean cleanStart;

    /** Whether the session was discarded because of the deadline, and has not been subscribed again yet. */
    private boolean discarded;

    private volatile IngressState state = IngressState.INITIAL;

    SourceSession(
            LocalSubscription subscription,
            SessionContext context,
            Intake intake,
            MessageListener messages,
            SessionHandover.Intakes intakes) {
        this.subscription = subscription;
        this.context = context;
        this.intake = intake;
        loop = context.runtime().loop();
        BrokerSettings source = subscription.source();
        membership = new StoredSessionMember(
                subscription.clientId(),
                source.server(),
                context.store(),
                subscription.wanted().filter());
        grants = new Grants(subscription, context.store());
        subscriber = new FilterSubscriber(subscription, context, intake, grants);
        drain = new SessionDrain(subscription, context, intake, this::drained);
        pace = new PaceWatch(subscription, context, intake);
        checks = new GrantChecks(subscription, context.monitor());
        servers = context.store().servers();
        former = context.primary() ? new FormerSessions(this, context, intake, intakes) : null;
        Network network = context.runtime().network();
        source.findServer(servers.lastServer(subscription.clientId()))
                .filter(last ->
                        !last.equals(source.broker()) && !source.sessionExpiry().isZero())
                .ifPresent(fallback -> network.restoreServer(source, fallback));
        supervisor = SupervisedConnection.subscribing(
                        new ConnectionLog(subscription.bridge(), loop::nanoTime),
                        loop,
                        network.nextIoThread(),
                        this::connectionSettings,
                        membership,
                        context.budget(),
                        source.isLocal() ? BackOff.ofLocalBroker(network.random()) : new BackOff(network.random()),
                        this,
                        messages)
                .carrying(this::hasBacklogAtBroker)
                .guardedBy(new ConnectGuard(context.runtime().lease(), grants));
    }

    /**
     * Delays each CONNECT until the removal of the stored grants is durable, because that CONNECT could create an empty
     * session. After a crash, the {@link Grants} would then list filters as subscribed that are not.
     */
    private record ConnectGuard(Lease lease, Grants grants) implements Lease {

        @Override
        public CompletableFuture<?> confirm() {
            return grants.suspension().thenCompose(durable -> lease.confirm());
        }

        @Override
        public @Nullable String problem() {
            return lease.problem();
        }
    }

    private ConnectionSettings connectionSettings() {
        ServerAddress server = context.runtime().network().currentServer(subscription.source());
        ConnectionSettings settings =
                subscription.sessionSettings(sessionExpiry()).at(server);
        boolean persistent = !settings.sessionExpiry().isZero();
        if (former != null && persistent && phase == SessionPhase.ACTIVE) {
            former.connecting(server);
        }
        // With a deadline, discard the session unless the age of its messages is known. It is unknown for a session at
        // another server.
        cleanStart = deadline != null && (!persistent || hasMovedTo(server) || deadline.needsCleanStart());
        boolean expected = persistent && !cleanStart && context.store().exists(subscription);
        return settings.with(settings.options()
                .with(ConnectionOptions.Feature.EXPECTS_SESSION, expected)
                .with(ConnectionOptions.Feature.CLEAN_START, cleanStart));
    }

    private boolean hasMovedTo(ServerAddress server) {
        String last = servers.lastServer(subscription.clientId());
        return last != null && !last.equals(server.written());
    }

    /**
     * The session expiry for the next CONNECT. Zero ends the drained session, unless other bridges still subscribe in
     * it.
     */
    private Duration sessionExpiry() {
        BrokerSettings source = subscription.source();
        if (deadline != null && source.profile() != null && source.profile().pacesSessions()) {
            // Never resume a session at a provider that replays its backlog slowly. The response to a ping normally
            // proves that all older messages have arrived, but such a provider answers during the replay.
            return Duration.ZERO;
        }
        return phase.isDrained() && !context.store().hasOtherMembers(subscription.clientId(), source.server())
                ? Duration.ZERO
                : source.sessionExpiry();
    }

    /**
     * Whether the broker probably has more messages for this session. A subscriber cannot see the broker's queue, so
     * this goes by the rate of arrivals.
     */
    private boolean hasBacklogAtBroker() {
        return scope != null && intake.arrivals() - arrivalsAtEarlierCheck >= BACKLOG_ARRIVALS;
    }

    IngressState state() {
        IngressState current = state;
        String wait = supervisor.budgetWait();
        return wait == null || current.connected() || current.problem() == null
                ? current
                : new IngressState(false, false, current.problem() + "; " + wait, current.presence());
    }

    /** Whether the next connect is delayed by the limit on reconnects. Any thread may call it. */
    public boolean waitsForBudget() {
        return supervisor.budgetWait() != null;
    }

    /** The time until the next connection attempt; empty unless it waits for one. Any thread may call it. */
    public Optional<Duration> untilNextAttempt() {
        return supervisor.untilNextAttempt();
    }

    /** Completes when the broker first grants the subscription. */
    CompletableFuture<Void> subscribed() {
        return subscribed;
    }

    int disconnects() {
        return disconnects;
    }

    LocalSubscription subscription() {
        return subscription;
    }

    /** The number of messages received so far. */
    long arrivals() {
        return intake.arrivals();
    }

    /** When the broker was last taken to have no backlog for this session; null if it may have one. */
    public @Nullable Long keptUpAtNanos() {
        return context.store().keptUpAtNanos(subscription.clientId());
    }

    /** Whether a session at another server may hold messages. */
    public boolean hasUndrainedSessions() {
        return former != null && former.hasUndrained();
    }

    boolean isConnectingOrConnected() {
        return scope != null || supervisor.isConnecting();
    }

    @Override
    public @Nullable SubscribingConnection connection() {
        return scope == null ? null : scope.connection();
    }

    void start() {
        started = true;
        Duration limit = context.deadline().get();
        if (deadline == null && !limit.isZero()) {
            deadline = new SourceDeadline(
                    limit, subscription.source(), context.runtime(), intake::oldestSinceNanos, this::isUpToDate);
            intake.stampWith(deadline);
            supervisor.reconnectWithin(deadline.maxReconnectDelay());
        } else if (deadline == null) {
            context.monitor().setReceivedUntil(null);
        }
        backlog.disconnected(intake.arrivals());
        if (phase != SessionPhase.ENDED) {
            connect();
        }
    }

    private void isUpToDate(Moment moment) {
        supervisor.progressed();
        if (!discarded && context.primary()) {
            context.monitor().setReceivedUntil(moment);
        }
    }

    private void connect() {
        BrokerSettings source = subscription.source();
        if (source.address() == null) {
            String problem = source.key() + ".server is " + source.server() + ", and that variable is not set";
            publishState(false, false, problem);
            log.error("{}: {}", subscription.bridge(), problem);
        } else {
            grants.suspend();
            supervisor.start();
        }
    }

    /** Disconnects, and leaves the session at the broker. */
    void stop() {
        started = false;
        abandonAttempt();
        supervisor.stop();
        stopFormerSessions();
        stopPings();
        stopDropWatch();
        grants.resume();
        endRound();
    }

    /** Reconnects with rotated credentials or certificates. The broker keeps the session and its backlog. */
    public void reconnect() {
        abandonAttempt();
        supervisor.reconnect();
    }

    /**
     * Forgets the granted filters if a connection attempt is pending. Its CONNECT may have created an empty session,
     * and its CONNACK will never be read.
     */
    private void abandonAttempt() {
        if (supervisor.isConnecting()) {
            mayHaveStartedSession = true;
            grants.clear();
        }
    }

    @Override
    public void renew(RemoteException reason) {
        supervisor.renew(reason);
    }

    /**
     * Reports that another connection to the source broker has just succeeded, so that this one need not wait out its
     * back-off.
     */
    public void brokerIsReachable() {
        supervisor.brokerIsReachable();
    }

    @Override
    public void acknowledgedOn(SubscribingConnection connection) {
        if (connection == connection()) {
            supervisor.progressed();
        }
    }

    /**
     * Like {@link #leave}, but receives the backlog before it unsubscribes, because some brokers discard it on
     * UNSUBSCRIBE.
     */
    void retire() {
        drain.catchUpFirst();
        leave();
    }

    /** Ends the wait of {@link #retire}, because the instance is shutting down. */
    void skipCatchUp() {
        if (drain.skipCatchUp() && scope != null) {
            beginRound(scope.connection(), scope.connack());
        }
    }

    /** The progress of {@link #retire}. */
    CatchUp catchUp() {
        return drain.catchUp();
    }

    /** Whether it is connected, and keeps an old subscription for its backlog. */
    boolean isCatchingUp() {
        return scope != null
                && (subscriber.catchUp().isWaitingIn(scope) || drain.catchUp().isWaitingIn(scope));
    }

    /** Disconnects until the next {@link #start}. */
    void pause() {
        stop();
        publishState(false, false, null);
    }

    void leave() {
        if (phase == SessionPhase.ACTIVE) {
            transitionTo(SessionPhase.DRAINING);
            stopFormerSessions();
            stopDropWatch();
            publishState(state.connected(), false, scope == null ? state.problem() : null);
            if (scope != null) {
                beginRound(scope.connection(), scope.connack());
            }
        }
    }

    void stay() {
        if (phase == SessionPhase.ACTIVE) {
            return;
        }
        if (phase.isDrained()) {
            supervisor.stop();
        }
        transitionTo(SessionPhase.ACTIVE);
        publishState(state.connected(), false, null);
        if (scope != null) {
            beginRound(scope.connection(), scope.connack());
        } else if (started) {
            connect();
        }
    }

    private void drained() {
        stop();
        transitionTo(SessionPhase.ENDING);
        publishState(false, false, null);
        start();
    }

    private void ended() {
        supervisor.stop();
        context.store().ended(subscription.clientId());
        transitionTo(SessionPhase.ENDED);
        publishState(false, false, null);
        log.info(
                "{}: drained and ended the session at {}",
                subscription.bridge(),
                subscription.source().displayName());
    }

    private void transitionTo(SessionPhase next) {
        loop.assertOnLoop();
        phase = phase.transitionTo(next);
        membership.setLeaving(next != SessionPhase.ACTIVE);
    }

    @Override
    public void connected(SubscribingConnection connection, Connack connack) {
        if (phase == SessionPhase.ENDING) {
            ended();
            return;
        }
        boolean moved = hasMovedTo(connection.server());
        recordServer(connection, connack, moved);
        if (moved && context.primary()) {
            context.dropWatch().serverChanged();
        }
        if (deadline != null && !beginDeadline(deadline, connection, connack)) {
            return;
        }
        arrivalsAtEarlierCheck = arrivalsAtLastCheck;
        if (context.primary()) {
            context.monitor().absence().connected(connack.sessionPresent(), loop.nanoTime());
        }
        if (connack.sessionPresent()) {
            backlog.resumed(loop.nanoTime());
        } else {
            pace.noBacklog();
        }
        boolean hadSession = context.store().exists(subscription);
        checks.connected(connack, hadSession && !discarded && !moved, banned);
        banned = false;
        context.store()
                .recordProtocol(subscription.clientId(), connack.features().version());
        if (connack.sessionPresent() && !connection.isSessionInDoubt() && !moved) {
            grants.resume();
        } else {
            grants.clear();
        }
        publishState(true, false, null);
        beginRound(connection, connack);
        if (former != null && phase == SessionPhase.ACTIVE) {
            former.connected();
        }
    }

    /** Records that the session is in use at this connection's server, and undrained at its former one. */
    private void recordServer(SubscribingConnection connection, Connack connack, boolean moved) {
        String key = subscription.clientId();
        String server = connection.server().written();
        UndrainedSession resumed = servers.find(server, key);
        if (moved && !sessionExpiry().isZero()) {
            String last = Objects.requireNonNull(servers.lastServer(key));
            boolean wasShared = servers.shareSessions(last, server);
            if (!connack.sessionPresent() && !cleanStart) {
                servers.setShareSessions(last, server, false);
                if (resumed != null || wasShared) {
                    checks.serverLacksSession(connection.server(), subscription.wireClientId());
                }
            }
            if (!servers.shareSessions(last, server)) {
                servers.leave(key, last, context.runtime().messageClock().millis());
            }
            boolean isOwnSession = resumed != null || mayHaveStartedSession || connection.isSessionInDoubt();
            boolean isNewAddress = subscription.source().findServer(last).isEmpty();
            if (former != null && isNewAddress && connack.sessionPresent() && !isOwnSession) {
                former.resumedFrom(last);
            }
        }
        mayHaveStartedSession = false;
        context.store().setInUse(subscription, server);
    }

    private void stopFormerSessions() {
        if (former != null) {
            former.stop();
        }
    }

    /** Starts the deadline's checks on a new connection. Returns false if the connection has been closed instead. */
    private boolean beginDeadline(SourceDeadline proof, SubscribingConnection connection, Connack connack) {
        BrokerSettings source = subscription.source();
        if (context.runtime().network().allowsOneConnection(source)) {
            renew(new RemoteException(
                    RemoteException.Reason.OTHER,
                    "deadline needs a connection of its own, but " + source.displayName()
                            + " allows only one for this account; give this bridge a remote with a second account"));
            return false;
        }
        boolean v5 = connack.features().version() == ProtocolVersion.V5;
        if (cleanStart) {
            proof.startedClean();
            discarded = context.store().exists(subscription);
            if (!sessionExpiry().isZero() && !v5) {
                // Before MQTT 5, a clean session ends with its connection. Only a second connect makes a lasting one.
                grants.clear();
                supervisor.stop();
                supervisor.start();
                return false;
            }
        }
        proof.connected(connection, v5);
        return true;
    }

    private void stopPings() {
        if (deadline != null) {
            deadline.disconnected();
        }
    }

    @Override
    public void disconnected(RemoteException reason) {
        disconnects++;
        mayHaveStartedSession |= reason.mayHaveStartedSession();
        stopPings();
        banned |= reason.suggestsBan();
        arrivalsAtLastCheck = intake.arrivals();
        backlog.disconnected(intake.arrivals());
        subscriber.disconnected(reason);
        grants.suspend();
        endRound();
        if (former != null) {
            former.disconnected(reason);
        }
        String conflict = clientIdConflict();
        checks.clientIdConflict(conflict);
        checks.disconnected(reason);
        String problem = Objects.requireNonNullElse(conflict, supervisor.describe(reason));
        publishState(false, false, phase.isDrained() ? null : problem);
        if (context.primary()) {
            context.dropWatch().disconnected(reason);
            context.monitor().absence().disconnected(loop.nanoTime());
        }
    }

    /** Null if there is none. A takeover by the drain of a former session is no conflict with another client. */
    private @Nullable String clientIdConflict() {
        return former != null && former.suspectsTakeover() ? null : supervisor.clientIdConflict();
    }

    private void stopDropWatch() {
        if (context.primary()) {
            context.dropWatch().stop();
        }
    }

    private void beginRound(SubscribingConnection connection, Connack connack) {
        endRound();
        ConnectionScope next = new ConnectionScope(subscription.bridge(), loop, connection, connack, this);
        scope = next;
        switch (phase) {
            case ACTIVE -> subscriber.begin(next);
            case DRAINING -> drain.begin(next);
            case ENDING, ENDED -> throw new IllegalStateException("bug: a drained session must make no requests");
        }
    }

    private void endRound() {
        if (scope != null) {
            scope.cancel();
            scope = null;
        }
        subscriber.reset();
    }

    @Override
    public void progressed(boolean subscribed, @Nullable String problem) {
        publishState(true, subscribed, problem);
    }

    private void publishState(boolean connected, boolean isSubscribed, @Nullable String problem) {
        if (isSubscribed && (scope == null || phase != SessionPhase.ACTIVE)) {
            throw new IllegalStateException("bug: a session that is disconnected or draining reports a subscription");
        }
        state = new IngressState(connected, isSubscribed, problem, phase.presence());
        if (isSubscribed) {
            subscribed.complete(null);
            reportDiscardedSession();
        }
    }

    private void reportDiscardedSession() {
        if (discarded) {
            discarded = false;
            Moment now = context.runtime().now();
            context.monitor().sessionDiscarded(subscription.source(), now);
            context.monitor().setReceivedUntil(now);
        }
    }

    /** Does nothing unless the session is connected and active. */
    public void requestRetained(RetainedReplay.Request request) {
        if (scope != null && phase == SessionPhase.ACTIVE) {
            subscriber.requestRetained(scope, request);
        }
    }

    /** Whether the broker has yet to answer the last {@link #requestRetained}. */
    public boolean isAwaitingReplay() {
        RetainedReplay last = context.retained().replay();
        return last != null && (last.isUnansweredOn(connection()) || last.mayBeCancelledOn(connection()));
    }

    @Override
    public void windowSaturated(int ceiling) {
        if (!context.dropWatch().hasCounter()) {
            checks.windowSaturated(ceiling);
        }
    }

    /** Updates the warnings. Call it once a second. */
    public void check() {
        RemoteException stale = deadline == null ? null : deadline.check();
        if (stale != null) {
            renew(stale);
        }
        pace.observe(state.subscribed());
        if (former != null && started && phase == SessionPhase.ACTIVE) {
            former.advance();
        }
        if (scope != null) {
            arrivalsAtEarlierCheck = arrivalsAtLastCheck;
            arrivalsAtLastCheck = intake.arrivals();
        }
        if (scope != null) {
            context.store()
                    .recordConnectionLimit(
                            subscription, context.runtime().network().allowsOneConnection(subscription.source()));
        }
        if (supervisor.awaitsSession()) {
            checks.connackIsSlow(subscription.source().connectTimeout());
            publishState(false, false, "waiting for CONNACK while the broker may be loading the session");
        }
        if (context.primary()) {
            checks.clientIdConflict(clientIdConflict());
            checks.blockedBy(scope == null ? List.of() : scope.connection().blockedBy());
        }
        if (scope != null && context.primary()) {
            context.dropWatch().check(intake.arrivals());
        }
        // Estimate the backlog amid live traffic only if the broker does not report its dropped messages. Otherwise
        // that counter shows an overflow, and no estimate is needed.
        int limit = backlog.sample(
                intake.arrivals(), loop.nanoTime(), !context.dropWatch().isObservable());
        if (limit > 0 && !context.dropWatch().hasCounter() && !context.monitor().readsBrokerQueues(subscription)) {
            checks.backlogReached(limit);
        }
    }
}
