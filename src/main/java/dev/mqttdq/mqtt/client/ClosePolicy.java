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
 * Decides what follows the end of one user's connection: the reconnect delay, and the fate of the messages in flight.
 * It has no I/O and no timers, and belongs to the user's loop. The {@link ConnectBudget} can only lengthen a delay.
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
        /** It ended with messages waiting or in flight, or between two, and a bad link explains that. */
        INTERRUPTED,
        /** The close has advanced the search for one of a few poison messages, for which other topics wait. */
        SEARCHING,
        /** The same messages have been in flight at several closes, and a search is too costly or suspended. */
        SUSPECTING,
        /** A suspect was alone in flight: again, for the last time, or as one of many. */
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
        /** Resend them and drop all suspicion, because closes have just proved transient. */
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

    /** The local broker's maximum back-off, so that two clients with one ID do not displace each other faster. */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(10);

    /** A local broker that closes on every CONNECT for longer than this is not merely restarting. */
    private static final Duration MAX_RESTART = Duration.ofMinutes(2);

    /** With shorter connections, waiting for tokens would keep a link down most of the time. */
    private static final Duration FLAPPING = Duration.ofSeconds(5);

    /** Keeps users that disagree on the settings, during a reload, from reconnecting in a tight loop. */
    private static final Duration REPLACING_DELAY = Duration.ofMillis(500);

    /** These steps give about 4 s, because a quota needs time to refill. */
    private static final int RATE_LIMIT_STEPS = 3;

    /** These steps give about a minute. With less, the idle client IDs of a bridge would cost more than a busy one. */
    private static final int IDLE_STEPS = 7;

    /** A site with the same client ID stays connected during the delay, which must not reset that site's back-off. */
    private static final Duration MAX_IDLE_DELAY = PROVEN_AFTER.minusSeconds(3);

    /** Some early closes count, because a nearer proxy may close on the message, or the remote on its PUBREL. */
    private static final int EARLY_CLOSES_PER_COUNT = 3;

    private final BackOff backOff;
    private final Workload workload;

    // These describe the current connection, or the wait for the next.
    private State state = State.UNREACHABLE;
    private long sinceNanos;
    private Duration delay = Duration.ZERO;
    private boolean madeProgress;

    /** False if the close interrupted a SUBSCRIBE, which might close a shared connection again. */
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

    /** Another user has just connected to the broker, or an operator asks for an attempt. */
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
        // Other topics wait during the search for a poison message, so only the budget paces it.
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

    /** Whether the local broker may be down behind a port mapping. */
    boolean delaysConnect() {
        return delaysConnect;
    }

    /** A close is never proof, so a message is suspected late. */
    private Action judge(RemoteException reason) {
        if (reason.code() == 0 && !reason.isTimeout() && workload.isTooEarlyForReaction()) {
            earlyCloses = (earlyCloses + 1) % EARLY_CLOSES_PER_COUNT;
            if (earlyCloses != 0) {
                return Action.RESEND;
            }
        }
        countedCloses++;
        // If partitions alternate in the window, no single message collects the closes. And after so many closes
        // without a response, each further one costs a token, so the next message is suspected at its first.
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
        // Of two sites with one client ID, at least one loses its connection sooner than this, and needs a token.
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
