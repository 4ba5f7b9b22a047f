package dev.mqttdq.ingress.session;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether two servers share one session, as the nodes of a cluster do. It watches two connections with the
 * same client ID: the <i>current</i> one at the server in use, and the <i>visit</i> at a server that was left. A broker
 * allows only one of them (MQTT-3.1.4-3), so the servers are separate if both stay open. A closed connection alone
 * proves nothing, so they count as shared only if each connection has displaced the other. Belongs to the session's
 * loop.
 */
final class SharedSessionCheck {

    /** A cluster closes the earlier connection of a client ID well within this time. */
    private static final Duration COEXISTENCE = Duration.ofSeconds(5);

    /** A broker that has not answered a ping by then gets another request, because some ignore pings. */
    private static final Duration PING_IGNORED = Duration.ofSeconds(20);

    /** The steps toward {@link #SHARED}, in order. Any other close leads back to {@link #UNKNOWN}. */
    private enum State {
        UNKNOWN,
        /** The visit is connecting, or has been open for less than {@link #COEXISTENCE}. */
        VISIT_IS_NEW,
        /** The server has closed the current connection meanwhile. */
        CURRENT_CLOSED,
        /** The visit has responded since then, so the link was working. */
        TAKEN_OVER,
        /** The server has closed the visit when the current session connected again. */
        VISIT_CLOSED,
        /** The current connection has responded since then. */
        SHARED,
        /** Both connections have responded after they had been open together for {@link #COEXISTENCE}. */
        SEPARATE
    }

    private final SerialLoop loop;
    private volatile State state = State.UNKNOWN;
    private @Nullable Long bothOpenSinceNanos;

    /** Identifies the request whose response is awaited; null if there is none. */
    private @Nullable Object request;

    SharedSessionCheck(SerialLoop loop) {
        this.loop = loop;
    }

    boolean isShared() {
        return state == State.SHARED;
    }

    boolean isSeparate() {
        return state == State.SEPARATE;
    }

    /** Whether the visit appears to have displaced the current connection. Any thread may call it. */
    boolean suspectsTakeover() {
        State now = state;
        return now == State.CURRENT_CLOSED || now == State.TAKEN_OVER || now == State.VISIT_CLOSED;
    }

    /** Forgets the result, because another server is in use now. */
    void reset() {
        enter(State.UNKNOWN);
    }

    void visitStarted() {
        advanceUnlessDecided(State.VISIT_IS_NEW);
    }

    void currentClosed(RemoteException reason) {
        if (reason.isRefusedConnect()) {
            // A refusal shows that the link works. NATS refuses a client ID for a second after its takeover.
            return;
        }
        advanceUnlessDecided(
                state == State.VISIT_IS_NEW && mayBeTakeover(reason) ? State.CURRENT_CLOSED : State.UNKNOWN);
    }

    /** @param currentIsBack whether the current session has begun to connect again */
    void visitClosed(RemoteException reason, boolean currentIsBack) {
        boolean displaced = state == State.TAKEN_OVER && currentIsBack && mayBeTakeover(reason);
        advanceUnlessDecided(displaced ? State.VISIT_CLOSED : State.UNKNOWN);
    }

    private static boolean mayBeTakeover(RemoteException reason) {
        return reason.disconnect() != null && reason.disconnect().mayBeTakeover();
    }

    private void advanceUnlessDecided(State next) {
        if (!isShared() && !isSeparate()) {
            enter(next);
        }
    }

    private void enter(State next) {
        state = next;
        request = null;
        bothOpenSinceNanos = null;
    }

    /** Makes the request that is due. Call it often, with null for a connection that is not open. */
    void advance(@Nullable SubscribingConnection current, @Nullable SubscribingConnection visit) {
        if (request != null || isShared() || isSeparate()) {
            return;
        }
        if (state == State.CURRENT_CLOSED && visit != null) {
            awaitResponse(visit, () -> enter(State.TAKEN_OVER));
        } else if (state == State.VISIT_CLOSED && current != null) {
            awaitResponse(current, () -> enter(State.SHARED));
        } else if (current != null && visit != null) {
            long now = loop.nanoTime();
            if (bothOpenSinceNanos == null) {
                bothOpenSinceNanos = now;
            } else if (now - bothOpenSinceNanos >= COEXISTENCE.toNanos()) {
                state = State.UNKNOWN;
                awaitResponse(visit, () -> awaitResponse(current, () -> enter(State.SEPARATE)));
            }
        }
    }

    private void awaitResponse(SubscribingConnection connection, Runnable then) {
        Object sent = new Object();
        request = sent;
        Runnable responded = () -> loop.execute(() -> {
            if (sent.equals(request)) {
                then.run();
            }
        });
        connection.ping(responded);
        loop.schedule(PING_IGNORED, () -> {
            if (sent.equals(request)) {
                connection.unsubscribe(List.of(SubscribingConnection.UNUSED_FILTER), any -> responded.run());
            }
        });
    }
}
