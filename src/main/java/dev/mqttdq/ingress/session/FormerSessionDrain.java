package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.UndrainedSession;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Drains and ends one {@link UndrainedSession}, beside the <i>current</i> session. It connects to the former server (a
 * <i>visit</i>), stores what that has queued, unsubscribes, and ends the session once it is empty. Nothing but that
 * proof ends a session: after a lost connection or a timeout, the visit is repeated with a back-off. Belongs to the
 * session's loop.
 */
final class FormerSessionDrain implements Intake.Session, ConnectionScope.Listener {

    /**
     * The states and their transitions. A lost connection leads back to {@link #WAITING}.
     *
     * <pre>
     * WAITING ─▶ RECEIVING ─▶ UNSUBSCRIBING ─▶ ENDING ─▶ ENDED
     * </pre>
     */
    private enum State {
        WAITING,
        /** It stays subscribed, because the session may be the current one, and some brokers discard on UNSUBSCRIBE. */
        RECEIVING,
        UNSUBSCRIBING,
        /** The session is empty, and a connection with a clean start discards it. */
        ENDING,
        ENDED;

        State transitionTo(State next) {
            boolean legal = switch (next) {
                case WAITING -> this != ENDED;
                case RECEIVING -> this == WAITING;
                case UNSUBSCRIBING -> this == RECEIVING;
                case ENDING -> this == UNSUBSCRIBING;
                case ENDED -> this == ENDING;
            };
            if (!legal) {
                throw new IllegalStateException("bug: a former session cannot go from " + this + " to " + next);
            }
            return next;
        }
    }

    /**
     * After this many visits without a message, a few seconds of silence show that the session is empty. On a link that
     * is seldom up, no visit would last for the whole {@link CatchUp}.
     */
    private static final int EMPTY_VISITS = 2;

    private final UndrainedSession session;
    private final LocalSubscription subscription;
    private final ServerAddress server;
    private final SourceSession current;
    private final SessionContext context;
    private final SerialLoop loop;
    private final Intake intake;
    private final MessageListener messages;
    private final StoredSessionMember membership;
    private final CatchUp catchUp;
    private final SharedSessionCheck check;
    private final BackOff retries;

    /** Whether it has the current session's client ID, and so may be that session under another address. */
    private final boolean mayBeShared;

    /** A bridge with a deadline reads nothing from a former session, because the age of its messages is unknown. */
    private final boolean reads;

    private State state = State.WAITING;
    private @Nullable Visit visit;
    private @Nullable ConnectionScope scope;
    private @Nullable String problem;
    private long nextVisitNanos;
    private long activeAtNanos;
    private long arrivals;
    private long arrivalsAtConnect;
    private int emptyVisits;
    private boolean caughtUp;
    private boolean unsubscribed;
    private boolean unreachable;
    private boolean wasMissing;
    private volatile Map<String, String> members;

    /**
     * @param broker settings that name the session's server
     * @param overtaken whether the current session has delivered messages; called on an I/O thread
     */
    FormerSessionDrain(
            UndrainedSession session,
            BrokerSettings broker,
            SourceSession current,
            FormerSessions.Receivers receivers,
            BooleanSupplier overtaken) {
        this.session = session;
        this.current = current;
        LocalSubscription inUse = current.subscription();
        subscription = new LocalSubscription(inUse.bridge(), broker, inUse.wanted(), session.key(), inUse.shareGroup());
        server = broker.findServer(session.server()).orElseThrow();
        FormerSessions.Receiving receiving = receivers.open(session, this);
        context = receiving.context();
        intake = receiving.intake();
        loop = context.runtime().loop();
        reads = context.deadline().get().isZero();
        check = new SharedSessionCheck(loop);
        messages = intake.newListener().mapping(publish -> withoutOutdatedRetain(publish, overtaken));
        members = Map.of(session.key(), session.bridge());
        membership = new StoredSessionMember(
                session.key(), () -> members, inUse.wanted().filter(), session.filters());
        membership.setLeaving(true);
        catchUp = new CatchUp(subscription, context, intake);
        long ownBefore = intake.arrivals();
        long currentBefore = current.arrivals();
        catchUp.drainsFormerServer(() -> 2 * (current.arrivals() - currentBefore) >= intake.arrivals() - ownBefore);
        retries = BackOff.ofFormerSession(context.runtime().network().random());
        mayBeShared = session.clientId().equals(inUse.wireClientId());
        nextVisitNanos = loop.nanoTime();
        activeAtNanos = nextVisitNanos;
    }

    /** An old retained message must not overwrite a newer one. A session that was taken over has no old messages. */
    private InboundPublish withoutOutdatedRetain(InboundPublish publish, BooleanSupplier overtaken) {
        boolean isOutdated = publish.retain() && overtaken.getAsBoolean() && !check.suspectsTakeover();
        return isOutdated ? publish.withoutRetain() : publish;
    }

    UndrainedSession session() {
        return session;
    }

    ServerAddress server() {
        return server;
    }

    Duration sessionExpiry() {
        return subscription.source().sessionExpiry();
    }

    boolean hasEnded() {
        return state == State.ENDED;
    }

    boolean isShared() {
        return check.isShared();
    }

    boolean suspectsTakeover() {
        return check.suspectsTakeover();
    }

    /** Whether the last visit has failed before its CONNACK. */
    boolean isUnreachable() {
        return unreachable;
    }

    /** Whether the server has reported that it no longer had the session. */
    boolean wasMissing() {
        return wasMissing && reads;
    }

    /** Why the last visit has failed; null if it has not, or if another one has connected since. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Whether the server may still have a backlog, and was reachable. */
    boolean expectsBacklog() {
        boolean hasArrived = scope != null && (caughtUp || catchUp.isLikely());
        return reads && !unreachable && !unsubscribed && !hasArrived;
    }

    /** When a visit last connected or received a message. */
    long activeAtNanos() {
        return activeAtNanos;
    }

    /** Call it several times a second. */
    void advance() {
        if (intake.arrivals() != arrivals) {
            arrivals = intake.arrivals();
            activeAtNanos = loop.nanoTime();
        }
        if (visit != null) {
            updateMembers();
        }
        if (mayBeShared) {
            check.advance(current.connection(), connection());
        }
        // Nothing happens before the current session has subscribed, because its address may be mistyped.
        if (!current.state().subscribed() || context.runtime().lease().problem() != null) {
            return;
        }
        if (state == State.WAITING && loop.nanoTime() - nextVisitNanos >= 0 && !check.suspectsTakeover()) {
            transitionTo(State.RECEIVING);
            updateMembers();
            check.visitStarted();
            connect(sessionExpiry(), reads ? messages : MessageListener.NONE);
        } else if (state == State.RECEIVING && scope != null && isCaughtUp() && isSeparate()) {
            transitionTo(State.UNSUBSCRIBING);
            unsubscribe(scope);
        }
    }

    private boolean isCaughtUp() {
        return caughtUp || (emptyVisits >= EMPTY_VISITS && isEmptyVisit());
    }

    private boolean isEmptyVisit() {
        return catchUp.isLikely() && intake.arrivals() == arrivalsAtConnect;
    }

    private boolean isSeparate() {
        return !mayBeShared || check.isSeparate();
    }

    private void updateMembers() {
        if (subscription.source().link().clientid() != null) {
            members = context.store().servers().members(session);
        }
    }

    private void connect(Duration expiry, MessageListener listener) {
        ConnectionSettings settings = subscription.sessionSettings(expiry).at(server);
        visit = new Visit(settings, listener);
        visit.connection.connect();
    }

    private void connected(SubscribingConnection connection, Connack connack) {
        if (!connection.server().equals(server)) {
            renew(RemoteException.ownReconnect("because the shared connection has moved to another server"));
        } else if (state == State.ENDING) {
            close();
            transitionTo(State.ENDED);
        } else {
            unreachable = false;
            problem = null;
            activeAtNanos = loop.nanoTime();
            wasMissing |= !connack.sessionPresent() && !unsubscribed;
            arrivalsAtConnect = intake.arrivals();
            scope = new ConnectionScope(subscription.bridge(), loop, connection, connack, this);
            caughtUp = unsubscribed || !reads;
            if (!caughtUp) {
                // A backlog may have built up since the last visit.
                catchUp.restart();
                catchUp.beforeUnsubscribe(scope, () -> caughtUp = true);
            }
            advance();
        }
    }

    private void unsubscribe(ConnectionScope round) {
        if (!reads) {
            end();
            return;
        }
        List<String> filters = Stream.concat(session.filters().stream(), subscription.subscribedFilters().stream())
                .distinct()
                .toList();
        Consumer<Runnable> request = answered -> round.unsubscribe(
                filters,
                () -> {
                    unsubscribed = true;
                    answered.run();
                },
                this::renew);
        catchUp.afterUnsubscribe(round, request, this::end);
    }

    private void end() {
        close();
        transitionTo(State.ENDING);
        updateMembers();
        // A clean start would also discard the messages of other bridges, or interrupt the publishers of a former
        // source.
        BrokerSettings broker = subscription.source();
        boolean mayHavePublishers = broker.link().clientid() != null
                && server.equals(context.runtime().network().currentServer(broker));
        if (members.size() > 1 || mayHavePublishers) {
            transitionTo(State.ENDED);
        } else {
            connect(Duration.ZERO, MessageListener.NONE);
        }
    }

    void currentClosed(RemoteException reason) {
        check.currentClosed(reason);
        check.advance(null, connection());
    }

    /** Ends the visit, because the current session is stopping or moving. */
    void interrupt() {
        close();
        check.reset();
        if (state != State.ENDED) {
            transitionTo(State.WAITING);
        }
    }

    @Override
    public void renew(RemoteException reason) {
        if (visit == null) {
            return;
        }
        unreachable = state == State.RECEIVING && scope == null;
        if (scope != null && intake.arrivals() != arrivalsAtConnect) {
            emptyVisits = 0;
        } else if (scope != null && isEmptyVisit()) {
            emptyVisits++;
        }
        close();
        transitionTo(State.WAITING);
        // With an exact client ID, a publisher may open the shared connection before the current session joins it.
        check.visitClosed(
                reason,
                current.isConnectingOrConnected()
                        || subscription.source().link().clientid() != null);
        problem = check.suspectsTakeover() ? null : reason.getMessage();
        nextVisitNanos = loop.nanoTime() + retries.next().toNanos();
    }

    private void close() {
        if (scope != null) {
            scope.cancel();
            scope = null;
        }
        if (visit != null) {
            visit.connection.disconnect();
            visit = null;
        }
    }

    private void transitionTo(State next) {
        loop.assertOnLoop();
        state = state.transitionTo(next);
    }

    @Override
    public @Nullable SubscribingConnection connection() {
        return scope == null ? null : scope.connection();
    }

    /** Progress ends the back-off, unless each visit may be interrupting the current session. */
    @Override
    public void acknowledgedOn(SubscribingConnection connection) {
        if (isSeparate()) {
            retries.reset();
        }
    }

    @Override
    public void progressed(boolean subscribed, @Nullable String refusal) {
        problem = refusal;
    }

    /** One connection. Its events are ignored once it is no longer the {@link #visit}. */
    private final class Visit implements ConnectionListener<SubscribingConnection> {

        private final SubscribingConnection connection;

        Visit(ConnectionSettings settings, MessageListener listener) {
            connection = context.runtime()
                    .network()
                    .nextIoThread()
                    .formerSubscriber(settings, membership, context.budget(), this, listener);
        }

        @Override
        public void connected(SubscribingConnection accepted, Connack connack) {
            ifOpen(() -> FormerSessionDrain.this.connected(accepted, connack));
        }

        @Override
        public void disconnected(RemoteException reason) {
            ifOpen(() -> renew(reason));
        }

        private void ifOpen(Runnable event) {
            loop.execute(() -> {
                if (Objects.equals(visit, this)) {
                    event.run();
                }
            });
        }
    }
}
