package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one publisher or subscriber (the <i>user</i>) connected to a broker, with a new {@link MqttConnection} for each
 * attempt. Late events of a discarded connection are ignored. Each attempt waits until it has no {@link ConnectDelay}.
 * The connection moves when the {@link Failover} chooses another server.
 *
 * <p>Belongs to one {@link SerialLoop}, on which its listener runs. Any thread may call {@link #budgetWait} and
 * {@link #untilNextAttempt}.
 */
public final class SupervisedConnection {

    /**
     * The states and how they follow each other.
     *
     * <pre>
     * STOPPED ──start──▶ CONNECTING ──CONNACK──▶ CONNECTED
     *    ▲                 ▲     │                   │
     *    │              due│     │refused, deadline  │lost, renewed
     *    │                 │     ▼                   │
     *    └──stop(from any) WAITING ◀─────────────────┘
     * </pre>
     */
    private enum State {
        STOPPED,
        WAITING,
        CONNECTING,
        CONNECTED
    }

    private static final Logger log = LoggerFactory.getLogger(SupervisedConnection.class);
    /**
     * A waiting connection checks at this interval whether its wait can end early: for a new message, on request, or
     * because a shared connection is open again.
     */
    private static final Duration POLL = Duration.ofMillis(250);

    private static final Duration CHECK_POLL = Duration.ofMillis(100);

    /** Added to the time that a publisher waits for the check of the primary server. */
    private static final Duration PRIMARY_WAIT = Duration.ofSeconds(1);

    private static final Duration MIN_SHORT_ATTEMPT = Duration.ofSeconds(3);

    /**
     * While attempts are {@linkplain #shorten shortened}, one gets the whole connect timeout after this many times the
     * {@link #maxDelay}.
     */
    private static final int DELAYS_PER_FULL_ATTEMPT = 100;

    /**
     * A server that accepts TCP but gives no CONNACK gets this many quick attempts, because a load balancer behaves so
     * while its broker restarts. Each costs a handshake, so the usual back-off follows.
     */
    private static final int QUICK_ATTEMPTS_AT_MUTE_SERVER = 60;

    private static final Duration CONFLICT_VISIBLE = Duration.ofMillis(1_200);

    private final ConnectionLog connectionLog;
    private final SerialLoop loop;
    private final IoThread ioThread;

    private final Supplier<ConnectionSettings> settings;

    private final BackOff backOff;
    private final Role<?> role;

    private Workload workload = Workload.UNKNOWN;
    private ClosePolicy policy;
    private Lease lease = Lease.PERMANENT;
    private Executor plannedReconnects = Runnable::run;

    /** Null unless the user {@linkplain #reconnectWithin cannot wait} for the usual back-off. */
    private @Nullable Duration maxDelay;

    /** How long the last accepted attempt took, and when the last one with the whole connect timeout began. */
    private @Nullable Duration connectTime;

    private long fullAttemptAtNanos;

    /** The attempts since the last connection that have reached the server, and failed. */
    private int attemptsAtMuteServer;

    private State state = State.STOPPED;
    private int confirmations;
    private int rotation;
    private @Nullable Future<?> timer;

    // These belong to the current attempt or connection.
    private @Nullable Attempt<?> attempt;
    private @Nullable VersionProbe versionProbe;
    private long connectedSince;

    // These belong to the latest attempt's broker and client ID. An auxiliary connection (see Role) has only a budget.
    private @Nullable BrokerWatch watch;
    private @Nullable ConnectBudget budget;
    private @Nullable ConnectThrottle throttle;

    // These describe the last disconnect.
    private ClosePolicy.Action action = ClosePolicy.Action.RESEND;
    private @Nullable Warning diagnosis;
    private boolean refused;

    /** Null unless the next attempt is delayed. */
    private volatile @Nullable Wait wait;

    /** The broker's {@link BrokerWatch#retryRequests} that an attempt or a connection has already served. */
    private int servedRetryRequests;

    /** Whether the listener has learned of a failed attempt since the last connection. */
    private boolean outageReported;

    /** For how long after a reconnect the status still shows a client ID conflict. */
    private Duration conflictVisible = Duration.ZERO;

    /**
     * How the connection is used, for publishing or for subscribing.
     *
     * @param watched whether the broker's {@link BrokerWatch} sees the connections. It does not see <i>auxiliary</i>
     *     ones, such as the one that reads the broker's counter of dropped messages, because their closes say nothing
     *     about the bridges.
     */
    private record Role<C extends MqttConnection>(
            BiFunction<ConnectionSettings, ConnectionListener<C>, C> factory,
            ConnectionListener<C> listener,
            boolean watched) {}

    private record Wait(ConnectDelay delay, long sinceNanos) {}

    private SupervisedConnection(
            ConnectionLog connectionLog,
            SerialLoop loop,
            IoThread ioThread,
            Supplier<ConnectionSettings> settings,
            BackOff backOff,
            Role<?> role) {
        this.ioThread = ioThread;
        this.connectionLog = connectionLog;
        this.loop = loop;
        this.settings = settings;
        this.backOff = backOff;
        this.role = role;
        policy = new ClosePolicy(backOff, Workload.UNKNOWN);
    }

    /** Creates a connection that only publishes. The settings are read before each attempt. */
    public static SupervisedConnection publishing(
            ConnectionLog connectionLog,
            SerialLoop loop,
            IoThread ioThread,
            Supplier<ConnectionSettings> settings,
            BackOff backOff,
            ConnectionListener<PublishingConnection> listener) {
        return new SupervisedConnection(
                connectionLog, loop, ioThread, settings, backOff, new Role<>(ioThread::publisher, listener, true));
    }

    /**
     * Creates a connection that only receives, within a budget. The settings are read before each attempt.
     *
     * @param member null if the client ID is never shared
     */
    public static SupervisedConnection subscribing(
            ConnectionLog connectionLog,
            SerialLoop loop,
            IoThread ioThread,
            Supplier<ConnectionSettings> settings,
            @Nullable SessionMember member,
            ReceiveBudget budget,
            BackOff backOff,
            ConnectionListener<SubscribingConnection> listener,
            MessageListener messages) {
        Role<SubscribingConnection> role = new Role<>(
                (current, events) -> ioThread.subscriber(current, member, budget, events, messages),
                listener,
                member != null);
        return new SupervisedConnection(connectionLog, loop, ioThread, settings, backOff, role);
    }

    /**
     * Lets the {@link ClosePolicy} consider the user's messages when the connection closes. Call it before the start.
     */
    public SupervisedConnection carrying(Workload workload) {
        this.workload = workload;
        policy = new ClosePolicy(backOff, workload);
        return this;
    }

    /**
     * Keeps the time between two attempts below this limit while the link is down, unless the settings have a limit of
     * their own. Such attempts cost nearly nothing. A server that refuses the connection, or keeps accepting TCP
     * without a CONNACK, gets the usual back-off.
     */
    public void reconnectWithin(Duration limit) {
        maxDelay = limit;
    }

    /**
     * Returns the settings that determine the reconnect delays and the budget's refill rate, with the limit of
     * {@link #reconnectWithin} applied.
     */
    private ConnectionSettings paced(ConnectionSettings wanted) {
        if (maxDelay == null || refused || wanted.broker().link().maxReconnectDelay() != null) {
            return wanted;
        }
        Duration limit = Collections.min(List.of(maxDelay, BackOff.LONGEST));
        return wanted.withBroker(wanted.broker().withMaxReconnectDelay(limit));
    }

    /** Another user has just connected to the broker. */
    public void brokerIsReachable() {
        loop.assertOnLoop();
        policy.brokerIsReachable();
    }

    /** Starts connecting, and keeps reconnecting until {@link #stop()}. */
    public void start() {
        loop.assertOnLoop();
        if (state == State.STOPPED) {
            connectWhenDue(null);
        }
    }

    /** Ends the connection with DISCONNECT and all attempts; the listener gets no further event. */
    public void stop() {
        stop(MqttConnection::disconnect);
    }

    /** Like {@link #stop()}, with this reason code in the DISCONNECT. */
    public void stop(int reasonCode) {
        stop(connection -> connection.disconnect(reasonCode));
    }

    /** Like {@link #stop}, but without DISCONNECT, so that the broker publishes the will. */
    public void abort() {
        stop(MqttConnection::abort);
    }

    private void stop(Consumer<MqttConnection> close) {
        loop.assertOnLoop();
        cancelTimers();
        wait = null;
        connectionLog.stopped(this);
        Attempt<?> last = attempt;
        attempt = null;
        if (last != null) {
            close.accept(last.connection);
        }
        state = State.STOPPED;
    }

    /** Ends the connection and begins a new one after the back-off. */
    public void renew(RemoteException reason) {
        loop.assertOnLoop();
        if (attempt != null) {
            end(attempt, reason);
        }
    }

    /** Reconnects without a back-off, because the credentials or certificates have changed. */
    public void reconnect() {
        reconnect("with rotated credentials or certificates");
    }

    /**
     * Sets the executor for planned reconnects, to another server or with MQTT 5, so that the listener can first wait
     * for its messages in flight. The executor may discard a task, which is then offered again.
     */
    public SupervisedConnection reconnectingThrough(Executor whenIdle) {
        plannedReconnects = whenIdle;
        return this;
    }

    private void reconnect(String why) {
        Attempt<?> current = attempt;
        if (current != null && current.finishing) {
            return;
        }
        CompletableFuture<?> finished = current == null ? null : current.finish(why);
        if (finished == null || finished.isDone()) {
            reconnectNow(why);
            return;
        }
        var unused = finished.thenRun(() -> loop.execute(() -> {
            // Otherwise the connection has ended meanwhile, which serves the same purpose.
            if (attempt == current) {
                reconnectNow(why);
            }
        }));
    }

    private void reconnectNow(String why) {
        if (state != State.STOPPED) {
            Attempt<?> replaced = state == State.CONNECTED ? attempt : null;
            stop();
            if (replaced != null) {
                RemoteException reason = RemoteException.ownReconnect(why);
                action = policy.closed(reason, replaced.settings, true, loop.nanoTime())
                        .action();
                role.listener().disconnected(reason);
            }
            connectWhenDue(null);
        }
    }

    /** The broker has responded to a message, or has delivered one. */
    public void progressed() {
        loop.assertOnLoop();
        policy.progressed();
        linkProgressed();
    }

    /** The link has carried a message, even if its exchange is incomplete. The back-off does not count that. */
    public void linkProgressed() {
        if (budget != null) {
            budget.progressed();
        }
        if (attempt != null && attempt.hasFallback) {
            attempt.hasProgressed = true;
            attempt.failover.progressed(attempt.atServer());
        }
    }

    /** What happens to the messages in flight; for a listener that is being notified of a disconnect. */
    public ClosePolicy.Action action() {
        return action;
    }

    /**
     * Whether the connect budget allows sending a suspected poison message, which is likely to close the connection.
     */
    public boolean canAffordHangUp() {
        return budget == null
                || attempt == null
                || budget.canAffordHangUp(attempt.settings.broker(), ioThread.nanoTime());
    }

    /**
     * Returns the queue of the bridges that wait to retry a suspected poison message on this connection. Call it while
     * connected.
     */
    public RetryTurns retryTurns() {
        return Objects.requireNonNull(budget).retryTurns();
    }

    /** Describes the wait for the status; null unless the next connect waits for its budget. */
    public @Nullable String budgetWait() {
        Wait current = wait;
        return current == null ? null : current.delay.status();
    }

    /** Empty unless the next attempt is delayed. */
    public Optional<Duration> untilNextAttempt() {
        return Optional.ofNullable(wait)
                .map(current -> current.delay.remaining().minusNanos(loop.nanoTime() - current.sinceNanos));
    }

    /**
     * Confirms the lease, which proves that this instance owns the bridge, before each attempt. A former owner then
     * does not take the client ID back from the new one.
     */
    public SupervisedConnection guardedBy(Lease owned) {
        lease = owned;
        return this;
    }

    /** @param last the settings of the attempt or connection that has ended; null if this follows no close */
    private void connectWhenDue(@Nullable ConnectionSettings last) {
        ConnectDelay delay = delay(last);
        if (delay == null) {
            wait = null;
            connect();
            return;
        }
        wait = new Wait(delay, loop.nanoTime());
        if (delay.reason() != ConnectDelay.Reason.THROTTLE) {
            // This gives up its place in the throttle's queue, which it may have taken while a shared attempt was open.
            // Keeping that place would block the other users.
            cancelTimers();
        }
        pollAfter(delay.remaining(), () -> connectWhenDue(last));
        RemoteException cause = delay.cause();
        if (last != null && cause != null) {
            adoptFailure(last.server(), cause);
        }
    }

    /**
     * Returns null if the attempt may begin now; it then has the throttle's permit, if it needs one.
     *
     * @param last null if the attempt follows no close
     */
    private @Nullable ConnectDelay delay(@Nullable ConnectionSettings last) {
        long now = ioThread.nanoTime();
        ConnectionSettings next = nextSettings();
        // The back-off of one server does not delay the first attempt at another.
        ConnectionSettings retried = last != null && last.server().equals(next.server()) ? last : null;
        // An auxiliary connection always needs a token, because it may be stopped and started with each reconnect of a
        // bridge.
        boolean needsToken = retried != null || !role.watched();
        ConnectBudget.Wait forBudget = budgetFor(next).request(paced(next).broker(), needsToken, now);
        Duration ownBackOff = retried == null ? Duration.ZERO : remainingBackOff();
        Duration sharedBackOff = Duration.ZERO;
        if (retried != null && throttle != null) {
            sharedBackOff = throttle.remainingDelay(retried, policy.delays(retried.broker()), now);
        }
        Duration anyBackOff = Collections.max(List.of(ownBackOff, sharedBackOff));

        if (forBudget != null) {
            Duration remaining = Collections.max(List.of(forBudget.delay(), anyBackOff));
            return new ConnectDelay(ConnectDelay.Reason.BUDGET, remaining, forBudget.status(), null);
        }
        if (ownBackOff.compareTo(Duration.ZERO) > 0) {
            return new ConnectDelay(ConnectDelay.Reason.BACK_OFF, anyBackOff);
        }
        if (watch != null && watch.loginLimit().isChecking()) {
            return new ConnectDelay(ConnectDelay.Reason.LOGIN_CHECK, CHECK_POLL);
        }
        if (retried == null || throttle == null) {
            return null;
        }
        ConnectThrottle.Wait forPermit = throttle.requestPermit(this, retried, policy.delays(retried.broker()), now);
        if (forPermit == null) {
            return null;
        }
        Duration remaining = Collections.max(List.of(forPermit.delay(), sharedBackOff));
        return new ConnectDelay(ConnectDelay.Reason.THROTTLE, remaining, null, forPermit.cause());
    }

    private Duration remainingBackOff() {
        if (watch != null && watch.retryRequests() != servedRetryRequests) {
            policy.brokerIsReachable();
        }
        return policy.remainingDelay(budget != null && budget.isOpen(), loop.nanoTime());
    }

    /** Reports the failed attempt of another user as this one's, because the throttle lets only one of them try. */
    private void adoptFailure(ServerAddress server, RemoteException cause) {
        if (!outageReported) {
            outageReported = true;
            RemoteException reason = new RemoteException(cause.reason(), String.valueOf(cause.getMessage()));
            connectionLog.disconnected(this, server, reason);
            role.listener().disconnected(reason);
        }
    }

    private void connect() {
        state = State.CONNECTING;
        int requested = ++confirmations;
        CompletableFuture<?> confirmed = lease.confirm();
        if (confirmed.isDone() && !confirmed.isCompletedExceptionally()) {
            openConnection();
            return;
        }
        // After a lost lease, the connection waits here until its owner stops it.
        confirmed.thenRun(() -> loop.execute(() -> {
            if (state == State.CONNECTING && requested == confirmations) {
                openConnection();
            }
        }));
    }

    private ConnectionSettings nextSettings() {
        ConnectionSettings wanted = settings.get();
        if (wanted.options().server() == null) {
            wanted = wanted.at(failover(wanted).server(wanted.broker()));
        }
        return wanted.with(wanted.options()
                .withRotation(rotation)
                .with(ConnectionOptions.Feature.DELAYED_CONNECT, policy.delaysConnect()));
    }

    private Failover failover(ConnectionSettings of) {
        return ioThread.watch(of.broker()).failover();
    }

    /** An auxiliary connection is never shared, and keeps its budget even if its client ID changes. */
    private ConnectBudget budgetFor(ConnectionSettings next) {
        BrokerWatch broker = ioThread.watch(next.broker());
        if (role.watched()) {
            return broker.budget(next);
        }
        return budget == null ? broker.newBudget() : budget;
    }

    private void pollAfter(Duration delay, Runnable step) {
        state = State.WAITING;
        timer = loop.schedule(delay.compareTo(POLL) < 0 ? delay : POLL, step);
    }

    private void openConnection() {
        ConnectionSettings now = nextSettings();
        BrokerWatch broker = ioThread.watch(now.broker());
        budget = budgetFor(now);
        if (role.watched()) {
            watch = broker;
            servedRetryRequests = broker.retryRequests();
            throttle = now.broker().isLocal() || maxDelay != null ? null : broker.throttle();
        }
        // Network lets the watch observe all other connections, because it knows which ones are shared.
        ConnectionObserver observer = role.watched() ? now.options().observer() : broker.charging(budget, now.broker());
        Attempt<?> next = new Attempt<>(now, observer, role);
        attempt = next;
        next.connection.connect();
        if (next.hasFallback) {
            followServer(next);
        }
        if (maxDelay != null && connectTime != null) {
            shorten(next, maxDelay, connectTime);
        }
    }

    /**
     * Ends the attempt early if it gets no response, because an attempt that began during an outage may hang long after
     * the link is back. Now and then an attempt gets the whole connect timeout, because the link may have become much
     * slower.
     */
    private void shorten(Attempt<?> which, Duration limit, Duration lastConnectTime) {
        if (which.startedAtNanos - fullAttemptAtNanos > limit.toNanos() * DELAYS_PER_FULL_ATTEMPT) {
            fullAttemptAtNanos = which.startedAtNanos;
            return;
        }
        Duration timeout = Collections.max(List.of(MIN_SHORT_ATTEMPT, limit, lastConnectTime.multipliedBy(2)));
        loop.schedule(timeout, () -> {
            if (attempt == which && which.acceptedAtNanos == null && !isAtMuteServer(which)) {
                String cause = "connection failed: no response within " + timeout.toSeconds() + " s";
                end(which, new RemoteException(RemoteException.Reason.CONNECT_FAILED, cause).afterUnansweredConnect());
                if (!refused && which.settings.broker().link().maxReconnectDelay() == null) {
                    // The attempt has lasted as long as the delay would, so the next one begins at once.
                    policy.brokerIsReachable();
                }
            }
        });
    }

    private boolean isAtMuteServer(Attempt<?> which) {
        return attemptsAtMuteServer >= QUICK_ATTEMPTS_AT_MUTE_SERVER && which.connection.hasReachedServer();
    }

    /** Moves an attempt or a connection when another server becomes current. */
    private void followServer(Attempt<?> which) {
        if (attempt != which) {
            return;
        }
        loop.schedule(POLL, () -> followServer(which));
        Failover failover = which.failover;
        ServerAddress current = failover.server(which.settings.broker());
        String why =
                current.equals(which.settings.broker().broker()) ? "to the primary server" : "to a fallback server";
        if (which.connection.server().equals(current)) {
            if (which.acceptedAtNanos != null) {
                failover.poll(which.settings, lease);
            }
        } else if (state == State.CONNECTED) {
            plannedReconnects.execute(() -> reconnect(why));
        } else {
            reconnect(why);
        }
    }

    /**
     * Whether a publisher must not use its new connection yet. After an outage, it gives the primary server about as
     * long to accept a connection as the fallback server has taken.
     */
    private boolean awaitsServer(Attempt<?> which, long acceptedAtNanos) {
        BrokerSettings broker = which.settings.broker();
        if (which.settings.receiving() || !which.hasFallback) {
            return false;
        }
        Failover failover = which.failover;
        long waitNanos = 2 * (acceptedAtNanos - which.startedAtNanos) + PRIMARY_WAIT.toNanos();
        boolean awaitsCheck = failover.awaitsPrimaryCheck(broker) && loop.nanoTime() - acceptedAtNanos < waitNanos;
        return awaitsCheck || which.finishing || !which.connection.server().equals(failover.server(broker));
    }

    private <C extends MqttConnection> void connected(Attempt<C> which, Connack connack) {
        if (attempt != which || state != State.CONNECTING) {
            return;
        }
        if (which.acceptedAtNanos == null) {
            which.acceptedAtNanos = loop.nanoTime();
            which.acceptedAtIoNanos = ioThread.nanoTime();
            connectTime = Duration.ofNanos(which.acceptedAtNanos - which.startedAtNanos);
            which.failover.accepted(which.settings.broker(), which.connection.server());
        }
        if (awaitsServer(which, which.acceptedAtNanos)) {
            timer = loop.schedule(CHECK_POLL, () -> connected(which, connack));
            return;
        }
        state = State.CONNECTED;
        outageReported = false;
        if (throttle != null) {
            // A shared connection may be open at another server than the one for which this user holds the throttle's
            // permit. The permit is returned, so that the users of that server do not wait.
            throttle.leave(this);
        }
        log.debug("{}: connected", which.settings.clientId());
        ServerAddress server = which.connection.server();
        connectionLog.connected(this, server);
        watchVersion(which.settings, server, connack.features().version());
        connectedSince = loop.nanoTime();
        policy.connected(connectedSince);
        which.listener.connected(which.connection, connack);
    }

    /**
     * Reports a fallback to MQTT 3.1.1, and starts probing for MQTT 5, because the fallback rests only on an inference
     * about the server.
     */
    private void watchVersion(ConnectionSettings wanted, ServerAddress server, ProtocolVersion negotiated) {
        String exact = wanted.broker().link().clientid();
        // With a fixed clientid, the shared connection has the version of the broker's settings, not that of a
        // publisher.
        ConnectionSettings inUse = exact == null || wanted.receiving()
                ? wanted
                : ConnectionSettings.ofReceiver(wanted.broker(), exact, Duration.ZERO);
        boolean downgraded = inUse.version() == ProtocolVersion.V5 && negotiated != ProtocolVersion.V5;
        connectionLog.negotiated(this, server, negotiated, downgraded);
        if (downgraded && inUse.options().has(ConnectionOptions.Feature.VERSION_FALLBACK)) {
            Runnable upgrade = () -> plannedReconnects.execute(() -> reconnect("with MQTT 5"));
            versionProbe = new VersionProbe(loop, ioThread, inUse.at(server), lease, upgrade);
            versionProbe.start();
        }
    }

    private void end(Attempt<?> which, RemoteException failure) {
        if (attempt != which) {
            return;
        }
        boolean wasConnected = state == State.CONNECTED;
        RemoteException reason = watch == null ? failure : watch.explain(failure);
        cancelTimers();
        attempt = null;
        which.connection.abort();
        if (wasConnected && watch != null) {
            servedRetryRequests = watch.retryRequests();
        }
        if (wasConnected) {
            fullAttemptAtNanos = loop.nanoTime();
            attemptsAtMuteServer = 0;
        } else if (which.connection.hasReachedServer()) {
            attemptsAtMuteServer++;
        }
        boolean wasRefused = refused;
        refused = reason.isRefusal(which.settings.broker()) || isAtMuteServer(which);
        if (maxDelay != null && refused && !wasRefused) {
            // The many attempts of an outage must not give the first refusal the longest back-off.
            policy.forgetFailedAttempts();
        }
        if (which.hasFallback) {
            reportStallOrRedirect(which, reason);
        }
        ClosePolicy.Decision decision = policy.closed(reason, paced(which.settings), wasConnected, loop.nanoTime());
        log.debug("{}: {}; {}", which.settings.clientId(), reason.getMessage(), decision);
        action = decision.action();
        if (decision.state() == ClosePolicy.State.UNREACHABLE) {
            rotation++;
            reportFailure(which.settings, reason);
        } else if (wasConnected && loop.nanoTime() - connectedSince >= ClosePolicy.PROVEN_AFTER.toNanos()) {
            // The server's first address may be back by now.
            rotation = 0;
        }
        if (budget != null) {
            budget.report(decision.state());
        }
        connectionLog.disconnected(this, which.settings.server(), reason);
        outageReported = !wasConnected;
        diagnose(reason.disconnect());
        pollAfter(decision.delay(), () -> connectWhenDue(which.settings));
        role.listener().disconnected(reason);
    }

    /**
     * Reports a failed attempt to the {@link Failover}, unless the server refuses only this client and serves others.
     */
    private void reportFailure(ConnectionSettings failed, RemoteException reason) {
        BrokerWatch broker = ioThread.watch(failed.broker());
        boolean servesOthers = reason.isRefusedConnect() && broker.throttle().hasConnection(failed.server());
        // The server has accepted a connection that was taken over, possibly by the check of another node.
        boolean wasTakenOver =
                reason.disconnect() != null && reason.disconnect().mayBeTakeover();
        if (failed.broker().servers().size() > 1 && !servesOthers && !wasTakenOver) {
            broker.failover().attemptFailed(failed, reason, lease);
        }
    }

    private void reportStallOrRedirect(Attempt<?> which, RemoteException reason) {
        Disconnect facts = reason.disconnect();
        // A keep-alive timeout of an idle connection only shows a broken link.
        boolean wasWaiting = facts == null || !facts.hadNothingInFlight();
        boolean isStall = reason.isTimeout() && wasWaiting && !workload.isSendingLargeMessage();
        if (reason.isRedirect()) {
            which.failover.redirected(which.atServer(), reason, lease);
        } else if (isStall && which.acceptedAtNanos != null) {
            which.failover.stalled(
                    which.atServer(), which.hasProgressed ? null : which.acceptedAtIoNanos, reason, lease);
        }
    }

    private void diagnose(@Nullable Disconnect facts) {
        boolean repeated = clientIdConflict() != null;
        diagnosis = facts == null || watch == null ? null : watch.diagnosis(facts.clientId());
        conflictVisible = repeated && facts != null && facts.lifetime().compareTo(CloseDiagnosis.SHORT_LIVED) <= 0
                ? facts.lifetime().multipliedBy(2).plus(CONFLICT_VISIBLE)
                : Duration.ZERO;
    }

    /**
     * Describes a conflict for the status; null unless the broker has reported that another client uses the same client
     * ID.
     */
    public @Nullable String clientIdConflict() {
        if (diagnosis == null || !diagnosis.is(WarningKind.CLIENT_ID_CONFLICT)) {
            return null;
        }
        boolean ended = state == State.CONNECTED && loop.nanoTime() - connectedSince >= conflictVisible.toNanos();
        return ended ? null : diagnosis.message();
    }

    /** Describes the last disconnect for the status, with what it has in common with the earlier ones. */
    public String describe(RemoteException reason) {
        if (diagnosis == null || reason.disconnect() == null || clientIdConflict() != null) {
            return String.valueOf(reason.getMessage());
        }
        return reason.getMessage() + "; " + diagnosis.message();
    }

    /** Whether an attempt is waiting for its outcome. */
    public boolean isConnecting() {
        return state == State.CONNECTING && attempt != null;
    }

    /** See {@link MqttConnection#awaitsSession}. */
    public boolean awaitsSession() {
        return state == State.CONNECTING && attempt != null && attempt.connection.awaitsSession();
    }

    /** The server of the current connection or attempt. */
    public ServerAddress server() {
        return Objects.requireNonNull(attempt).connection.server();
    }

    private void cancelTimers() {
        if (versionProbe != null) {
            versionProbe.stop();
            versionProbe = null;
        }
        if (throttle != null) {
            throttle.leave(this);
        }
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /**
     * One attempt. It passes its connection's events to the loop, which ignores them unless it is still the current
     * one.
     */
    private final class Attempt<C extends MqttConnection> implements ConnectionListener<C> {

        private final ConnectionSettings settings;
        private final C connection;
        private final ConnectionListener<C> listener;
        private final Failover failover;
        private final boolean hasFallback;
        private final long startedAtNanos = loop.nanoTime();

        /** Null until the broker has accepted it. */
        private @Nullable Long acceptedAtNanos;

        /** The same moment by the clock of the I/O threads, which the {@link Failover} uses. */
        private long acceptedAtIoNanos;

        private boolean hasProgressed;
        private boolean finishing;

        Attempt(ConnectionSettings settings, ConnectionObserver observer, Role<C> role) {
            this.settings = settings;
            failover = failover(settings);
            hasFallback = settings.broker().servers().size() > 1;
            listener = role.listener();
            connection = role.factory().apply(settings.with(settings.options().withObserver(observer)), this);
        }

        /** Its settings with the actual server, which another user of a shared connection may have chosen. */
        ConnectionSettings atServer() {
            ServerAddress server = connection.server();
            return server.equals(settings.server()) ? settings : settings.at(server);
        }

        CompletableFuture<?> finish(String why) {
            finishing = true;
            return connection.finishExchanges(why);
        }

        @Override
        public void connected(C accepted, Connack connack) {
            loop.execute(() -> SupervisedConnection.this.connected(this, connack));
        }

        @Override
        public void disconnected(RemoteException reason) {
            loop.execute(() -> end(this, reason));
        }
    }
}
