package dev.mqttdq.mqtt.connection;

import dev.mqttdq.mqtt.ConnectionObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the request that confirms QoS 0 messages, and matches pings to their responses. QoS 0 has no acknowledgement,
 * but a response to a later request proves that the broker has read the messages before it. That request is a ping,
 * unless the broker ignores pings. Positions are byte offsets in the outgoing stream. Belongs to the connection's I/O
 * thread.
 */
final class Qos0Confirmer {
    private static final int MAX_PENDING_PINGS = 1_024;

    /**
     * After this long without a ping response, UNSUBSCRIBE is tried. That is well below the default acknowledgement
     * timeout.
     */
    private static final int PATIENCE_SECONDS = 15;

    /**
     * A broker that ignores pings gets one at this interval. A busy connection needs no keep-alive pings, so it would
     * otherwise never learn that the broker answers them again.
     */
    private static final int PING_RETRY_SECONDS = 300;

    enum Method {
        PING,
        /**
         * The broker has answered an UNSUBSCRIBE but not the ping before it. A later ping response may belong to that
         * old ping, and so confirms nothing.
         */
        UNSUBSCRIBE,
        /** Earlier connections got no response to a ping or an UNSUBSCRIBE, so messages are published with QoS 1. */
        QOS_1
    }

    private final Deque<Long> pings = new ArrayDeque<>();
    private ConnectionObserver observer = ConnectionObserver.NONE;
    private volatile Method method = Method.PING;

    /**
     * The observer's count when this connection started. It is read only once, so that several connections that fail in
     * the same outage raise it by only one.
     */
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

    /**
     * Whether the broker ignores pings, as this connection or earlier ones have found. The next ping response resets
     * it.
     */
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

    /** Records a ping that ends at this position. Returns whether its response will confirm that position. */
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

    /**
     * Records that the connection is closing with unconfirmed messages, and counts that if the broker has never
     * responded to a request for confirmation.
     *
     * @param timedOut whether this client closes it because of a timeout, which may be shorter than the wait after
     *     which a ping counts as overdue
     */
    void closedUnconfirmed(boolean timedOut) {
        if (!responded && (overdue || (timedOut && secondsWaiting > 0))) {
            observer.countUnconfirmed(unconfirmedConnections + 1);
        }
    }
}
