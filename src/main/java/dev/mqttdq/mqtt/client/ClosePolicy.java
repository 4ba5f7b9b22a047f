package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Workload.InFlight;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides what follows when the connection of one publisher or subscriber (the <i>user</i>) ends: the reconnect delay,
 * and what happens to the messages in flight. A broker may close the connection whenever it receives a certain message,
 * a <i>poison message</i>. A message that was in flight at repeated closes becomes a <i>suspect</i>, and is sent alone.
 * A close while a suspect is alone in flight is a <i>hang-up</i>. The suspect is then <i>parked</i>, which means set
 * aside for a later retry, or dead-lettered.
 *
 * <p>The class has no I/O and no timers, and belongs to the user's loop. The {@link ConnectBudget}, a token bucket for
 * reconnects, can only lengthen a delay.
 *
 * <pre>
 * CONNECTED ──close──▶ IDLE | INTERRUPTED | SEARCHING | SUSPECTING | HUNG_UP | DISMISSED | REPLACING
 * IDLE ──new message──▶ INTERRUPTED
 * any other state ──failed attempt──▶ UNREACHABLE
 * any state ──CONNACK──▶ CONNECTED
 * </pre>
 */
public final class ClosePolicy {

    /** Why the user is not connected. */
    enum State {
        CONNECTED,
        /** The connection ended with nothing to send. */
        IDLE,
        /**
         * The connection ended with messages waiting or in flight, or in a short gap between two messages. A bad link
         * explains that.
         */
        INTERRUPTED,
        /**
         * The close has advanced the search for a poison message, while few topics are parked. Other topics wait for
         * that search.
         */
        SEARCHING,
        /** The same messages have been in flight at several closes, and a search is too costly or suspended. */
        SUSPECTING,
        /**
         * A suspect was alone in flight at the close, and it was a retry of a parked message, or the message is
         * dead-lettered, or many topics are parked already.
         */
        HUNG_UP,
        /** The broker gave a reason of its own, such as a quota or a takeover. */
        DISMISSED,
        /** This service replaces a working connection. */
        REPLACING,
        /** No attempt has succeeded yet, or the last one has failed. */
        UNREACHABLE
    }

    /** What happens to the messages that were in flight. */
    public enum Action {
        RESEND,
        /**
         * Resend them and treat none as a suspect, because the remote has recently accepted a message after a hang-up.
         * So the closes are probably transient.
         */
        RESEND_UNSUSPECTED,
        /** They stay in flight for the persistent session. */
        RESUME,
        SEND_SINGLY,
        PARK,
        DEAD_LETTER
    }

    record Decision(State state, Duration delay, Action action) {}

    static final Duration PROVEN_AFTER = Duration.ofSeconds(60);
    private static final Duration QUICK_DELAY = Duration.ofMillis(250);

    /** This many connections in a row may end without an acknowledgement before the delay grows. */
    private static final int QUICK_RECONNECTS = 8;

    /**
     * After a connection that lasted this long, a subscriber polls its local broker quickly. It equals the maximum
     * back-off at the local broker, so that two clients with one ID do not displace each other faster.
     */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(10);

    /** A local broker that closes on every CONNECT for longer than this is not merely restarting. */
    private static final Duration MAX_RESTART = Duration.ofMinutes(2);

    /**
     * Connections that last less than this belong to a flapping link. Their reconnects are free, because waiting for
     * tokens would keep the link down most of the time.
     */
    private static final Duration FLAPPING = Duration.ofSeconds(5);

    /** Keeps users that disagree on the settings, during a reload, from reconnecting in a tight loop. */
    private static final Duration REPLACING_DELAY = Duration.ofMillis(500);

    /**
     * The minimum number of back-off steps after a close for a rate limit. They give about 4 s, because a quota needs
     * time to refill.
     */
    private static final int RATE_LIMIT_STEPS = 3;

    /**
     * The back-off steps for a user whose idle connections keep closing. They give about a minute. With less, the idle
     * client IDs of a bridge would connect more often than a busy one.
     */
    private static final int IDLE_STEPS = 7;

    /**
     * The idle delay stays below {@link #PROVEN_AFTER}. Another site with the same client ID is connected during the
     * delay, and would otherwise reset its back-off.
     */
    private static final Duration MAX_IDLE_DELAY = PROVEN_AFTER.minusSeconds(3);

    /**
     * An <i>early</i> close comes before the broker can have reacted to the messages in flight. One in this many still
     * counts against them, because a nearer proxy may close on the message, or the remote on its PUBREL.
     */
    private static final int EARLY_CLOSES_PER_COUNT = 3;

    private final BackOff backOff;
    private final Workload workload;

    // These describe the current connection, or the wait for the next.
    private State state = State.UNREACHABLE;
    private long sinceNanos;
    private Duration delay = Duration.ZERO;
    private boolean madeProgress;

    /**
     * Whether the user may skip its delay when another user has reopened their shared connection. False if the close
     * interrupted a SUBSCRIBE, which might close that connection again.
     */
    private boolean mayRejoin;

    // These count across connections.
    private int unprovenConnections;
    private int failedAttempts;
    private int countedCloses;
    private int earlyCloses;
    private boolean delaysConnect;

    /** Since when every attempt has been closed after its CONNECT; null if the last one was not. */
    private @Nullable Long closedConnectsSinceNanos;

    ClosePolicy(BackOff backOff, Workload workload) {
        this.backOff = backOff;
        this.workload = workload;
    }

    void connected(long now) {
        state = State.CONNECTED;
        sinceNanos = now;
        madeProgress = false;
        delaysConnect = false;
        failedAttempts = 0;
    }

    /** The broker has responded to a message, or has delivered one. */
    void progressed() {
        madeProgress = true;
        unprovenConnections = 0;
        countedCloses = 0;
    }

    /** Ends the delay, because another user has just connected to the broker, or an operator asks for an attempt. */
    void brokerIsReachable() {
        delay = Duration.ZERO;
    }

    void forgetFailedAttempts() {
        failedAttempts = 0;
    }

    /** @param accepted whether the user had the connection; otherwise its attempt has failed */
    Decision closed(RemoteException reason, ConnectionSettings settings, boolean accepted, long now) {
        Duration lifetime = accepted ? Duration.ofNanos(now - sinceNanos) : Duration.ZERO;
        InFlight inFlight = accepted ? workload.interrupted(reason) : InFlight.NONE;
        Disconnect facts = reason.disconnect();
        boolean ownPacket = inFlight != InFlight.NONE
                && !reason.isOwnReconnect()
                && !reason.isBrokerFault()
                && (facts == null || facts.ownPublishes() > 0);
        Action verdict = ownPacket ? judge(reason) : Action.RESEND;

        Action action = verdict;
        if (inFlight != InFlight.NONE && workload.suspendSession()) {
            action = Action.RESUME;
        } else if (inFlight == InFlight.RETRY || (inFlight == InFlight.ALONE && verdict == Action.SEND_SINGLY)) {
            action = workload.recordHangUp(reason) ? Action.DEAD_LETTER : Action.PARK;
        }
        // The back-off starts over after a long-lived connection, and during the search for a poison message. Other
        // topics wait for that search, so only the connect budget slows it down.
        if (ownPacket || lifetime.compareTo(PROVEN_AFTER) >= 0) {
            unprovenConnections = 0;
        }
        state = classify(reason, accepted, inFlight, verdict, action);
        sinceNanos = now;
        if (!reason.isClosedConnect()) {
            closedConnectsSinceNanos = null;
        } else if (closedConnectsSinceNanos == null) {
            closedConnectsSinceNanos = now;
        }
        delay = awaitsLocalBroker(settings, reason, lifetime, now)
                ? backOff.untilLocalBrokerPoll()
                : delay(reason, settings);
        delaysConnect |= reason.isClosedConnect() && settings.broker().isLocal();
        mayRejoin = facts != null && facts.subscribing() == null;
        return new Decision(state, delay, action);
    }

    /**
     * Whether the next attempt delays its CONNECT, because the local broker may be down behind a port mapping that
     * still accepts sockets.
     */
    boolean delaysConnect() {
        return delaysConnect;
    }

    /**
     * Decides whether the messages in flight become suspects. A close alone proves nothing, so that takes several
     * closes, or a reason code that names a defect of a message.
     */
    private Action judge(RemoteException reason) {
        if (reason.code() == 0 && !reason.isTimeout() && workload.isTooEarlyForReaction()) {
            earlyCloses = (earlyCloses + 1) % EARLY_CLOSES_PER_COUNT;
            if (earlyCloses != 0) {
                return Action.RESEND;
            }
        }
        countedCloses++;
        // The closes of the connection count too, because no single message collects them if partitions alternate in
        // the window. Also, after that many closes without a response each further one costs a token, so the next
        // message becomes a suspect at its first close.
        boolean repeated =
                workload.countClose() >= Disconnect.CLOSES_FOR_SUSPICION || countedCloses >= QUICK_RECONNECTS;
        if (ReasonCodes.namesDefect(reason.code()) || (repeated && !workload.hasRecentRecovery())) {
            // Otherwise the early closes of one suspect would count against the next.
            earlyCloses = 0;
            return Action.SEND_SINGLY;
        }
        return repeated ? Action.RESEND_UNSUSPECTED : Action.RESEND;
    }

    private State classify(RemoteException reason, boolean accepted, InFlight inFlight, Action verdict, Action action) {
        if (reason.isOwnReconnect()) {
            return State.REPLACING;
        } else if (!accepted && !reason.isFailedSessionCheck()) {
            return State.UNREACHABLE;
        } else if (reason.isBrokerFault()) {
            return State.DISMISSED;
        } else if (inFlight == InFlight.RETRY || action == Action.DEAD_LETTER) {
            return State.HUNG_UP;
        } else if (verdict == Action.SEND_SINGLY && workload.hasFewParkedTopics()) {
            return State.SEARCHING;
        } else if (action == Action.PARK) {
            return State.HUNG_UP;
        } else if (verdict != Action.RESEND) {
            return State.SUSPECTING;
        }
        return workload.hasMessages() || (accepted && wasCutBetweenMessages(reason.disconnect()))
                ? State.INTERRUPTED
                : State.IDLE;
    }

    private boolean wasCutBetweenMessages(@Nullable Disconnect facts) {
        if (!madeProgress || facts == null) {
            return false;
        }
        // If two sites share a client ID, at least one of them loses its connection sooner than this. Its reconnect
        // must not be free, so that the connect budget slows the conflict down.
        Duration takeover = QUICK_DELAY.plus(facts.connectTime()).multipliedBy(2);
        return facts.lifetime().compareTo(takeover) > 0 && facts.lifetime().compareTo(FLAPPING) < 0;
    }

    /** Whether a subscriber's local broker is down, or has just closed a stable connection and may be restarting. */
    private boolean awaitsLocalBroker(
            ConnectionSettings settings, RemoteException reason, Duration lifetime, long now) {
        boolean mayBeRestarting =
                closedConnectsSinceNanos != null && now - closedConnectsSinceNanos < MAX_RESTART.toNanos();
        return settings.receiving()
                && state != State.REPLACING
                && settings.broker().isLocal()
                && settings.broker().link().maxReconnectDelay() == null
                && (reason.isNotListening() || mayBeRestarting || lifetime.compareTo(STABLE_AFTER) > 0);
    }

    private Duration delay(RemoteException reason, ConnectionSettings settings) {
        BackOff delays = delays(settings.broker());
        if (state == State.REPLACING) {
            return REPLACING_DELAY;
        }
        if (state == State.UNREACHABLE) {
            return delays.after(backOffSteps() + ++failedAttempts);
        }
        failedAttempts = 0;
        unprovenConnections = 1 + Math.max(unprovenConnections, state == State.DISMISSED ? QUICK_RECONNECTS : 0);
        int steps = Math.max(backOffSteps(), ReasonCodes.namesRateLimit(reason.code()) ? RATE_LIMIT_STEPS : 0);
        if (steps == 0) {
            return QUICK_DELAY;
        }
        return state == State.IDLE && workload.queuesWhileDisconnected()
                ? Collections.min(List.of(delays.after(IDLE_STEPS), MAX_IDLE_DELAY))
                : delays.after(steps);
    }

    private int backOffSteps() {
        return Math.max(0, unprovenConnections - QUICK_RECONNECTS);
    }

    BackOff delays(BrokerSettings broker) {
        Duration longest = broker.link().maxReconnectDelay();
        return longest == null ? backOff : backOff.upTo(longest);
    }

    /**
     * What is left of the delay; zero or less if the user may connect.
     *
     * @param reopened whether another user has opened their shared connection again
     */
    Duration remainingDelay(boolean reopened, long now) {
        if (state == State.IDLE && workload.hasMessages()) {
            // Idle connections could not get an acknowledgement, so their back-off must not delay a message.
            state = State.INTERRUPTED;
            unprovenConnections = 0;
            delay = QUICK_DELAY;
        }
        return reopened && mayRejoin ? Duration.ZERO : delay.minusNanos(now - sinceNanos);
    }
}
