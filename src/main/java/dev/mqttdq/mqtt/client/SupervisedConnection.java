package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.mqtt.ConnectionListener;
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
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a connection to a broker: a new {@link MqttConnection} for each attempt, and a back-off between
 * attempts. Late events of a discarded connection are ignored.
 *
 * <p>An accepted connection is replaced after the shortest delay, unless the broker gave a reason of its own, such as a
 * quota. The back-off begins after {@link BackOff#QUICK_RECONNECTS} in a row that neither got an acknowledgement
 * ({@link #proved}) nor lived for a minute, so a broker that accepts and closes is not retried in a tight loop.
 * While a remote refuses all connections, a retry also waits for its turn at the {@link ConnectThrottle}.
 *
 * <p>Belongs to one {@link EventLoop}: all methods are to be called on it, and all listeners but one run there.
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
    private static final Duration PROVEN_AFTER = Duration.ofSeconds(60);

    /** The local broker's maximum back-off, so that two clients with one ID do not displace each other faster. */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(10);
    /** Keeps users that disagree on the settings, during a reload, from reconnecting in a tight loop. */
    private static final Duration OWN_RECONNECT_DELAY = Duration.ofMillis(500);

    /** About 4 s, because a quota needs time to refill. */
    private static final int RATE_LIMIT_STEPS = 3;

    private static final Duration CHECK_POLL = Duration.ofMillis(100);
    private static final Duration CONFLICT_VISIBLE = Duration.ofMillis(1_200);

    private final ConnectionLog changes;
    private final EventLoop loop;
    private final IoThread ioThread;

    private final Supplier<ConnectionSettings> settings;

    private final BackOff backOff;
    private final Role<?> role;

    private State state = State.STOPPED;
    private Lease lease = Lease.PERMANENT;
    private int confirmations;
    private @Nullable Attempt<?> attempt;
    private @Nullable Future<?> timer;
    private long connectedSince;
    private int unprovenConnections;
    private int failedAttempts;
    private int rotation;
    /** That of the latest attempt's broker; null if its retries are not throttled. */
    private @Nullable ConnectThrottle throttle;
    /** Whether the listener has learned of a failed attempt since the last connection. */
    private boolean outageReported;

    /** That of the latest attempt's broker; null if it does not see these connections. */
    private @Nullable BrokerWatch watch;

    /** Of the last disconnect. */
    private @Nullable LinkWarning diagnosis;

    /** For how long a new connection still shows a conflict. */
    private Duration conflictVisible = Duration.ZERO;

    private Executor plannedReconnects = Runnable::run;
    private final List<ServerProbe> probes = new ArrayList<>();

    /** @param watched whether the broker's {@link BrokerWatch} sees the connections */
    private record Role<C extends MqttConnection>(
            BiFunction<ConnectionSettings, ConnectionListener<C>, C> factory,
            ConnectionListener<C> listener,
            boolean watched) {}

    private SupervisedConnection(
            ConnectionLog changes,
            EventLoop loop,
            IoThread ioThread,
            Supplier<ConnectionSettings> settings,
            BackOff backOff,
            Role<?> role) {
        this.ioThread = ioThread;
        this.changes = changes;
        this.loop = loop;
        this.settings = settings;
        this.backOff = backOff;
        this.role = role;
        connectedSince = loop.nanoTime();
    }

    /** A session that only publishes. The settings are read before each attempt. */
    public static SupervisedConnection publishing(
            ConnectionLog changes,
            EventLoop loop,
            IoThread ioThread,
            Supplier<ConnectionSettings> settings,
            BackOff backOff,
            ConnectionListener<PublishingConnection> listener) {
        return new SupervisedConnection(
                changes, loop, ioThread, settings, backOff, new Role<>(ioThread::publisher, listener, true));
    }

    /**
     * A session that only receives, within a memory budget. The settings are read before each attempt.
     *
     * @param member null if the client ID is never shared
     */
    public static SupervisedConnection subscribing(
            ConnectionLog changes,
            EventLoop loop,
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
        return new SupervisedConnection(changes, loop, ioThread, settings, backOff, role);
    }

    /** Replaces the pending back-off delay; for a listener that knows why the connection closed. */
    public void reconnectAfter(Duration delay) {
        loop.assertOnLoop();
        if (state == State.WAITING) {
            cancelTimers();
            BrokerSettings broker = settings.get().broker();
            Duration longest = broker.link().maxReconnectDelay();
            Duration wanted = longest != null && longest.compareTo(delay) < 0 ? longest : delay;
            timer = loop.schedule(withinConnectRate(broker, wanted), this::connect);
        }
    }

    /** A provider may refuse a client ID that connects again too soon. */
    private Duration withinConnectRate(BrokerSettings broker, Duration delay) {
        Profile profile = broker.profile();
        Duration earliest = profile == null
                ? Duration.ZERO
                : profile.connectInterval().minusNanos(loop.nanoTime() - connectedSince);
        return earliest.compareTo(delay) > 0 ? earliest : delay;
    }

    /** Begins to connect; from now on there is a connection or an attempt at one, or a wait for the next. */
    public void start() {
        loop.assertOnLoop();
        if (state == State.STOPPED) {
            connect();
        }
    }

    /** Ends the connection with DISCONNECT and all attempts; the listener gets no further event. */
    public void stop() {
        stop(MqttConnection::disconnect);
    }

    /** Like {@link #stop}, but without DISCONNECT, so that the broker publishes the will. */
    public void abort() {
        stop(MqttConnection::abort);
    }

    private void stop(Consumer<MqttConnection> close) {
        loop.assertOnLoop();
        cancelTimers();
        changes.stopped(this);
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

    /** Reconnects at once, because the credentials or certificates have changed. */
    public void reconnect() {
        reconnect("with rotated credentials or certificates");
    }

    /** Replaces the connection to a fallback server with one to the primary. */
    private void returnToPrimary() {
        rotation = 0;
        reconnect("to the primary server");
    }

    /**
     * For a listener that waits for its messages in flight before the connection returns to the primary server or to MQTT 5. It may
     * discard a task, which is offered again after the next successful check.
     */
    public SupervisedConnection reconnectingThrough(Executor whenIdle) {
        plannedReconnects = whenIdle;
        return this;
    }

    private void reconnect(String why) {
        if (state != State.STOPPED) {
            boolean wasConnected = state == State.CONNECTED;
            stop(MqttConnection::disconnectAll);
            if (wasConnected) {
                role.listener().disconnected(RemoteException.ownReconnect(why));
            }
            connect();
        }
    }

    /** The present connection works: the next failure waits the shortest time again. */
    public void proved() {
        loop.assertOnLoop();

        unprovenConnections = 0;
    }

    /** Confirms the lease before each attempt, so that a former owner does not take the client ID back from the new one. */
    public SupervisedConnection guardedBy(Lease owned) {
        lease = owned;
        return this;
    }

    private void connect() {
        if (watch != null && watch.loginLimit().isChecking()) {
            state = State.WAITING;
            timer = loop.schedule(CHECK_POLL, this::connect);
            return;
        }
        state = State.CONNECTING;
        int requested = ++confirmations;
        CompletableFuture<?> confirmed = lease.confirm();
        if (confirmed.isDone() && !confirmed.isCompletedExceptionally()) {
            openConnection();
            return;
        }
        // After a lost lease, the session waits here until its owner stops it.
        confirmed.thenRun(() -> loop.execute(() -> {
            if (state == State.CONNECTING && requested == confirmations) {
                openConnection();
            }
        }));
    }

    private void openConnection() {
        ConnectionSettings wanted = settings.get();
        ConnectionSettings now = wanted.with(wanted.options().withRotation(rotation));
        watch = role.watched() ? ioThread.watch(now.broker()) : null;
        throttle = watch != null && !now.broker().isLocal() ? watch.throttle() : null;
        Attempt<?> next = new Attempt<>(now, role);
        attempt = next;

        next.connection.connect();
    }

    private <C extends MqttConnection> void connected(Attempt<C> which, Connack connack) {
        if (attempt != which || state != State.CONNECTING) {
            return;
        }
        state = State.CONNECTED;
        outageReported = false;
        log.debug("{}: connected", which.settings.clientId());
        ServerAddress server = which.connection.server();
        changes.connected(this, server);
        watchPrimary(which.settings, server);
        watchVersion(which.settings, server, connack.features().version());
        connectedSince = loop.nanoTime();
        which.listener.connected(which.connection, connack);
    }

    private void watchPrimary(ConnectionSettings inUse, ServerAddress server) {
        // Another user may have opened a shared connection, at another server than this attempt's.
        int position = Math.max(0, inUse.servers().indexOf(server));
        rotation += position - Math.floorMod(rotation, inUse.servers().size());
        Duration interval = inUse.broker().link().primaryRetry();
        if (position > 0 && interval != null) {
            startProbe(inUse.with(inUse.options().withRotation(0)), attempts -> interval, this::returnToPrimary);
        }
    }

    /** A downgrade is an inference about the server, so it is reported and checked again. */
    private void watchVersion(ConnectionSettings wanted, ServerAddress server, ProtocolVersion negotiated) {
        BrokerSettings broker = wanted.broker();
        String exact = broker.link().clientid();
        // The connection of an exact client ID follows the broker's settings, not those of a publisher.
        ConnectionSettings inUse = exact == null || wanted.receiving()
                ? wanted
                : ConnectionSettings.ofReceiver(broker, exact, Duration.ZERO);
        boolean downgraded = inUse.version() == ProtocolVersion.V5 && negotiated != ProtocolVersion.V5;
        changes.negotiated(this, server, negotiated, downgraded);
        if (downgraded && inUse.options().has(ConnectionOptions.Feature.VERSION_FALLBACK)) {
            int position = Math.max(0, inUse.servers().indexOf(server));
            ConnectionOptions onlyV5 = inUse.options().with(ConnectionOptions.Feature.VERSION_FALLBACK, false);
            startProbe(
                    inUse.with(onlyV5.withRotation(position)),
                    ServerProbe::mqtt5Interval,
                    () -> reconnect("with MQTT 5"));
        }
    }

    private void startProbe(ConnectionSettings target, IntFunction<Duration> intervals, Runnable reconnect) {
        ServerProbe probe =
                new ServerProbe(loop, ioThread, target, intervals, lease, () -> plannedReconnects.execute(reconnect));
        probes.add(probe);
        probe.start();
    }

    private void end(Attempt<?> which, RemoteException reason) {
        if (attempt != which) {
            return;
        }
        boolean wasConnected = state == State.CONNECTED;
        if (wasConnected && loop.nanoTime() - connectedSince >= PROVEN_AFTER.toNanos()) {
            // The preferred server may be back by now.
            rotation = 0;

            unprovenConnections = 0;
        }
        cancelTimers();
        attempt = null;
        which.connection.abort();
        state = State.WAITING;
        Duration delay;
        if (reason.isOwnReconnect()) {
            delay = OWN_RECONNECT_DELAY;
        } else if (awaitsLocalBroker(which.settings, reason, wasConnected)) {
            delay = backOff.untilLocalBrokerPoll();
        } else {
            delay = nextDelay(which.settings, reason, wasConnected);
        }
        log.debug("{}: {}; next attempt in {} ms", which.settings.clientId(), reason.getMessage(), delay.toMillis());
        changes.disconnected(this, which.settings.server(), reason);
        outageReported = !wasConnected;
        diagnose(reason.disconnect());
        timer = loop.schedule(delay, () -> retry(which.settings));
        role.listener().disconnected(reason);
    }

    private void diagnose(@Nullable Disconnect facts) {
        boolean repeated = clientIdConflict() != null;
        diagnosis = facts == null || watch == null ? null : watch.diagnosis(facts.clientId());
        conflictVisible = repeated && facts != null && facts.lifetime().compareTo(CloseDiagnosis.SHORT_LIVED) <= 0
                ? facts.lifetime().multipliedBy(2).plus(CONFLICT_VISIBLE)
                : Duration.ZERO;
    }

    /** For the status only; null unless the broker has reported that another client uses the same client ID. */
    public @Nullable String clientIdConflict() {
        return diagnosis == null
                        || !diagnosis.kind().equals(CloseDiagnosis.CONFLICT)
                        || (state == State.CONNECTED && loop.nanoTime() - connectedSince >= conflictVisible.toNanos())
                ? null
                : diagnosis.message();
    }

    /** For the status only: the last disconnect, with what it has in common with the earlier ones. */
    public String describe(RemoteException reason) {
        return reason.getMessage()
                + (diagnosis == null || reason.disconnect() == null || clientIdConflict() != null
                        ? ""
                        : "; " + diagnosis.message());
    }

    private void retry(ConnectionSettings last) {
        ConnectionSettings next = last.with(last.options().withRotation(rotation));
        ConnectThrottle.Wait wait =
                throttle == null ? null : throttle.requestTurn(this, next, delays(next), ioThread.nanoTime());
        if (wait == null) {
            connect();
            return;
        }
        timer = loop.schedule(wait.delay(), () -> retry(last));
        RemoteException cause = wait.cause();
        if (cause == null) {
            return;
        }
        // The failed attempt of another user stands for this one's.
        rotation += next.servers().size() > 1 ? 1 : 0;
        if (!outageReported) {
            outageReported = true;
            RemoteException reason = new RemoteException(cause.reason(), String.valueOf(cause.getMessage()));
            changes.disconnected(this, next.server(), reason);
            role.listener().disconnected(reason);
        }
    }

    /** Whether a subscriber's local broker is down, or has just closed a stable connection and may be restarting. */
    private boolean awaitsLocalBroker(ConnectionSettings failed, RemoteException reason, boolean wasConnected) {
        BrokerSettings broker = failed.broker();
        return failed.receiving()
                && broker.isLocal()
                && broker.link().maxReconnectDelay() == null
                && (wasConnected ? loop.nanoTime() - connectedSince > STABLE_AFTER.toNanos() : reason.isNotListening());
    }

    private BackOff delays(ConnectionSettings attempted) {
        Duration longest = attempted.broker().link().maxReconnectDelay();
        return longest == null ? backOff : backOff.upTo(longest);
    }

    private Duration nextDelay(ConnectionSettings failed, RemoteException reason, boolean wasConnected) {
        BackOff delays = delays(failed);
        if (wasConnected || reason.isFailedSessionCheck()) {
            // The broker is reachable, so the failed attempts of a past outage no longer count.
            failedAttempts = 0;
            unprovenConnections =
                    1 + Math.max(unprovenConnections, reason.isBrokerFault() ? BackOff.QUICK_RECONNECTS : 0);
            int steps = Math.max(backOffSteps(), ReasonCodes.namesRateLimit(reason.code()) ? RATE_LIMIT_STEPS : 0);
            return steps == 0 ? withinConnectRate(failed.broker(), BackOff.RECONNECT) : delays.after(steps);
        }
        rotation++;
        int servers = failed.servers().size();
        // The back-off grows only when every server has failed.
        return delays.after(++failedAttempts % servers == 0 ? backOffSteps() + failedAttempts / servers : 1);
    }

    private int backOffSteps() {
        return Math.max(0, unprovenConnections - BackOff.QUICK_RECONNECTS);
    }

    /** Whether an attempt is waiting for its outcome. */
    public boolean isConnecting() {
        return state == State.CONNECTING && attempt != null;
    }

    /** The server of the current connection or attempt. */
    public ServerAddress server() {
        return Objects.requireNonNull(attempt).connection.server();
    }

    private void cancelTimers() {
        probes.forEach(ServerProbe::stop);
        probes.clear();
        if (throttle != null) {
            throttle.leave(this);
        }
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /** One attempt. It passes its connection's events to the loop, which ignores them unless it is still the current one. */
    private final class Attempt<C extends MqttConnection> implements ConnectionListener<C> {

        private final ConnectionSettings settings;
        private final C connection;
        private final ConnectionListener<C> listener;

        Attempt(ConnectionSettings settings, Role<C> role) {
            this.settings = settings;
            listener = role.listener();
            connection = role.factory().apply(settings, this);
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
