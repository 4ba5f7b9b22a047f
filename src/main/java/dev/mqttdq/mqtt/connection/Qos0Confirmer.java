package dev.mqttdq.mqtt.connection;

import dev.mqttdq.mqtt.ConnectionObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Matches pings to their responses, and chooses what confirms QoS 0 messages at a broker that ignores pings. Positions
 * are those of the outgoing stream. Belongs to the connection's I/O thread.
 */
final class Qos0Confirmer {
    private static final int MAX_PENDING_PINGS = 1_024;

    /** Well below the default acknowledgement timeout. */
    private static final int PATIENCE_SECONDS = 15;

    /** A busy connection needs no keep-alive pings, so it would never learn that the broker answers them again. */
    private static final int PING_RETRY_SECONDS = 300;

    enum Method {
        PING,
        /** A response has overtaken a ping. Any later ping response may be its late one, and so confirms nothing. */
        UNSUBSCRIBE,
        /** Earlier connections got no response to either, so messages are published with QoS 1. */
        QOS_1
    }

    private final Deque<Long> pings = new ArrayDeque<>();
    private ConnectionObserver observer = ConnectionObserver.NONE;
    private volatile Method method = Method.PING;

    /** Read once, so that connections which fail in the same outage do not confirm each other. */
    private int unconfirmedConnections;

    private int untrackedPings;
    private int secondsWaiting;
    private int secondsIgnored;
    private boolean overdue;
    private boolean responded;
    private boolean ignoresPings;
    private final AtomicLong pingResponses = new AtomicLong();

    /** Returns whether to ping ahead of any message, because earlier connections got no confirmation. */
    boolean start(ConnectionObserver observer) {
        this.observer = observer;
        unconfirmedConnections = observer.unconfirmedConnections();
        if (unconfirmedConnections >= ConnectionObserver.UNCONFIRMED_FOR_QOS_1) {
            method = Method.QOS_1;
            ignoresPings = true;
        }
        return unconfirmedConnections > 0;
    }

    /** Thread-safe. */
    Method method() {
        return method;
    }

    /** True from a response that has overtaken a ping, or from earlier connections, until the next ping response. */
    boolean ignoresPings() {
        return ignoresPings;
    }

    /** Thread-safe. */
    long pingResponses() {
        return pingResponses.get();
    }

    boolean canRequest() {
        return method == Method.UNSUBSCRIBE || canTrackPing();
    }

    /** Responses are matched by order, so no ping may be tracked behind an untracked one. */
    private boolean canTrackPing() {
        return untrackedPings == 0 && pings.size() < MAX_PENDING_PINGS;
    }

    /** Returns whether its response will be recognized. */
    boolean pinged(long position) {
        if (canTrackPing()) {
            return pings.add(position);
        }
        untrackedPings++;
        return false;
    }

    Optional<Long> firstPingAfter(long position) {
        return pings.stream().filter(end -> end > position).findFirst();
    }

    /** Returns the position that the response confirms; 0 for none. */
    long pingAnswered() {
        pingResponses.incrementAndGet();
        responded();
        ignoresPings = false;
        Long position = pings.poll();
        if (position == null) {
            untrackedPings = Math.max(0, untrackedPings - 1);
        }
        return position == null || method == Method.UNSUBSCRIBE ? 0 : position;
    }

    void unsubscribeAnswered(long position) {
        responded();
        ignoresPings |= pings.removeIf(end -> end <= position);
        if (ignoresPings) {
            method = Method.UNSUBSCRIBE;
        }
    }

    private void responded() {
        if (!responded) {
            responded = true;
            method = Method.PING;
            observer.countUnconfirmed(0);
        }
    }

    /** Call it once a second. Returns the request to try in addition, or null. */
    @Nullable
    Method sample(boolean awaitsOnlyPing) {
        secondsWaiting = awaitsOnlyPing ? secondsWaiting + 1 : 0;
        secondsIgnored = ignoresPings ? secondsIgnored % PING_RETRY_SECONDS + 1 : 0;
        if (secondsWaiting == PATIENCE_SECONDS) {
            overdue = true;
            return Method.UNSUBSCRIBE;
        }
        return secondsIgnored == PING_RETRY_SECONDS ? Method.PING : null;
    }

    /** @param timedOut whether this side has given up, which a short timeout does before a ping counts as overdue */
    void closedUnconfirmed(boolean timedOut) {
        if (!responded && (overdue || (timedOut && secondsWaiting > 0))) {
            observer.countUnconfirmed(unconfirmedConnections + 1);
        }
    }
}
