package dev.mqttdq.egress.poison;

import dev.mqttdq.egress.flow.RemoteQuota;
import dev.mqttdq.egress.poison.Suspects.Suspect;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Identifies poison messages: those on which the remote closes the connection although it accepts others.
 *
 * <p>A message that was alone in flight at a close becomes a suspect and blocks its topic. It is poison if a control message is then
 * acknowledged, and the connection closes directly after the suspect twice more: on the connection that just worked, and as the first
 * message of a new one. On a link that has recently failed for other reasons, that round is required three times. Without an
 * acknowledged control, nothing is blamed.
 *
 * <p>Each state is one pass over the backlog, in which the connector skips the messages that {@link #admits} rejects. Belongs to the
 * connector's loop; times are monotonic nanoseconds.
 */
public final class PoisonDetector {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long MINUTE = 60 * SECOND;
    private static final long DIRECTLY = 5 * SECOND;
    private static final long SCAN_LIMIT = 2 * SECOND;
    private static final long MAX_WITHOUT_RETEST = 10 * SECOND;

    /** For this long, other messages are saved as controls. Afterwards they take precedence over the search. */
    private static final long EXCLUSIVE_SEARCH = 5 * SECOND;

    private static final long FIRST_DELAY = SECOND / 4;
    private static final int FAILURES_WITHOUT_BACK_OFF = 8;
    private static final double DELAY_GROWTH = 1.1;
    private static final int CLOSES_BEFORE_REORDERING = 3;
    private static final int CLOSES_OF_UNSTABLE_LINK = 4;
    /** Fewer also happen on a link that is reset often. */
    private static final int CLOSES_OF_A_QUOTA = 3;

    /** Covers the common quotas per second and per ten seconds. Two poison messages in a row wait this long. */
    private static final long QUOTA_RECOVERY = 15 * SECOND;

    private static final int ROUNDS_ON_UNSTABLE_LINK = 3;

    /** The right to close a shared connection with a test. */
    interface Turn {

        /** Whether it is this search's turn; if not, the search queues for it. */
        boolean take(long now);

        void leave(long now);
    }

    private enum State {
        IDLE,
        /** Looks for a control in another topic that is unlike the failed messages. */
        CONTROL,
        SIMILAR_CONTROL,
        /** The last resort, because the control overtakes the suspect. */
        SAME_TOPIC_CONTROL,
        SIMILAR_SAME_TOPIC_CONTROL,
        /** Sends nothing, to show that the connection survives without the suspect. */
        OBSERVE,
        /** The same while other topics use the full window. */
        YIELD,
        /** Sends a suspect without a preceding control, in case the remote has recovered. */
        RETRY,
        RETEST,
        CONFIRM;

        /** Whether it sends a message that is expected to fail. */
        boolean isTest() {
            return this != IDLE && this != CONTROL && this != OBSERVE && this != YIELD;
        }
    }

    private static final Turn ALWAYS = new Turn() {
        @Override
        public boolean take(long now) {
            return true;
        }

        @Override
        public void leave(long now) {}
    };

    private final RemoteQuota quota;
    private final Turn turn;
    private final Suspects suspects = new Suspects();
    private final Set<String> skippedTopics = new HashSet<>();
    private State state = State.IDLE;
    private @Nullable Suspect current;
    private @Nullable String problem;
    private long stateSince;
    private long searchSince;
    private long lastFailure;
    /** Only a message that was sent after this time counts as a control. */
    private long controlAfter;

    private long lastRetest;
    private long lastOtherClose;
    private long unstableUntil;
    private long roundTrip;
    private long reconnectDelay = FIRST_DELAY;
    private int failuresInARow;
    private int messagesFailedInARow;
    private int otherCloses;
    /** Directly after single messages, with no acknowledgement in between. */
    private int closesInARow;

    private boolean refusedRepeatedly;
    private long firstCloseAt;
    private int identified;
    private boolean sameTopicTried;

    /** For a connection without other users. */
    PoisonDetector(RemoteQuota quota, long now) {
        this(quota, ALWAYS, now);
    }

    PoisonDetector(RemoteQuota quota, Turn turn, long now) {
        this.quota = quota;
        this.turn = turn;
        lastFailure = now - MINUTE;
        controlAfter = lastFailure;
        lastOtherClose = now;
        unstableUntil = now;
    }

    public boolean isSearching() {
        return state != State.IDLE;
    }

    /** Whether the next message is expected to close the connection. */
    boolean isTesting() {
        return state.isTest();
    }

    /** Whether a suspect has failed repeatedly, and no message was acknowledged since. */
    public boolean needsControl(long lastAccepted) {
        return state == State.CONTROL
                && current != null
                && current.closes >= CLOSES_BEFORE_REORDERING
                && lastAccepted - controlAfter <= 0;
    }

    public boolean isSuspected(String topic) {
        return suspects.of(topic) != null;
    }

    /** The number of messages that may be in flight. */
    public int window(long now) {
        return switch (state) {
            case IDLE -> Integer.MAX_VALUE;
            case YIELD -> hasYielded(now) ? 0 : Integer.MAX_VALUE;
            case OBSERVE -> 0;
            default -> 1;
        };
    }

    /** Whether the next message of the pass may be sent. */
    public boolean admits(StoredMessage stored) {
        BridgeMessage message = stored.message();
        return switch (state) {
            case IDLE -> true;
            case OBSERVE -> false;
            case CONTROL, YIELD -> isUnlikeFailures(message);
            case SIMILAR_CONTROL -> suspects.of(message.topic()) == null;
            case SAME_TOPIC_CONTROL -> isUntriedSuccessor(stored) && !suspects.isLikelyToFail(message);
            case SIMILAR_SAME_TOPIC_CONTROL -> isUntriedSuccessor(stored);
            case RETRY, RETEST, CONFIRM -> current != null && current.is(stored);
        };
    }

    private boolean isUnlikeFailures(BridgeMessage message) {
        if (suspects.of(message.topic()) != null) {
            return false;
        }
        if (suspects.isLikelyToFail(message)) {
            skippedTopics.add(message.topic());
        }
        return !skippedTopics.contains(message.topic());
    }

    private boolean isUntriedSuccessor(StoredMessage stored) {
        return current != null
                && current.topic.equals(stored.message().topic())
                && stored.offset() > current.failedControl;
    }

    /**
     * Moves on if the pass is complete. Call it while connected, with nothing in flight.
     *
     * @param exhausted whether the pass has reached the end of the backlog
     * @param lastAccepted when the most recent acknowledged message was sent, on any connection of the bridge
     * @return whether a new pass begins, for which the partitions must be rewound
     */
    public boolean advance(boolean exhausted, long lastAccepted, long now) {
        if (state == State.IDLE) {
            return false;
        }
        State next = suspects.isEmpty()
                ? State.IDLE
                : current == null ? State.CONTROL : next(current, exhausted, lastAccepted, now);
        next = inTurn(next, now);
        // A pass that has used up its time while another search has the turn begins again, so that other topics keep
        // flowing.
        if (next == state && current != null && !(state == State.YIELD && hasYielded(now))) {
            return false;
        }
        enter(next, now);
        return true;
    }

    /** The wanted state or, while another search has the turn, the one in which to wait for it. */
    private State inTurn(State wanted, long now) {
        if (wanted == state || wanted == State.IDLE || wanted == State.CONTROL || turn.take(now)) {
            return wanted;
        }
        return wanted.isTest() && wanted != State.RETEST ? State.CONTROL : State.YIELD;
    }

    private State next(Suspect suspect, boolean exhausted, long lastAccepted, long now) {
        return switch (state) {
            case OBSERVE -> hasObserved(now) ? State.RETEST : state;
            case YIELD -> hasYielded(now) || (exhausted && hasObserved(now)) ? State.RETEST : state;
            case RETRY, RETEST, CONFIRM -> {
                if (exhausted) {
                    // It expired, or was replaced or deleted.
                    dismiss(suspect);
                }
                yield exhausted ? State.CONTROL : state;
            }
            default -> {
                if (lastAccepted - controlAfter > 0) {
                    failuresInARow = 0;
                    messagesFailedInARow = 0;
                    yield now - searchSince < EXCLUSIVE_SEARCH && suspect.closes > 0 ? State.OBSERVE : State.YIELD;
                }
                yield exhausted || now - stateSince >= SCAN_LIMIT ? withoutControl(suspect, now) : state;
            }
        };
    }

    private State withoutControl(Suspect suspect, long now) {
        if (state != State.CONTROL) {
            return state == State.SAME_TOPIC_CONTROL
                    ? State.SIMILAR_SAME_TOPIC_CONTROL
                    : state == State.SIMILAR_CONTROL ? State.RETRY : State.CONTROL;
        }
        if (skippedTopics.isEmpty()
                && !sameTopicTried
                && suspect.closes >= CLOSES_BEFORE_REORDERING * requiredRounds(now)
                && !awaitsQuota(suspect, now)
                && turn.take(now)) {
            sameTopicTried = true;
            return State.SAME_TOPIC_CONTROL;
        }
        // Another connector may have a control in flight, which a retry would spoil on a shared connection.
        if (now - lastFailure < delay() || now - stateSince < Math.min(DIRECTLY, 2 * suspect.nanosToClose)) {
            return state;
        }
        return skippedTopics.isEmpty() ? State.RETRY : State.SIMILAR_CONTROL;
    }

    /** If a later message has failed too, a quota may be used up. Another one could arrive first when it recovers. */
    private boolean awaitsQuota(Suspect suspect, long now) {
        return identified == 0 && suspect.failedControl != suspect.offset && now - firstCloseAt < QUOTA_RECOVERY;
    }

    private void enter(State next, long now) {
        state = suspects.isEmpty() ? State.IDLE : next;
        stateSince = now;
        skippedTopics.clear();
        if (state == State.IDLE) {
            current = null;
            problem = null;
            turn.leave(now);
        } else if (state == State.OBSERVE || state == State.YIELD) {
            current = suspects.mostSuspicious();
        } else if (state == State.RETRY || current == null) {
            current = suspects.leastRecentlyTried();
        }
        if (state == State.RETRY || state == State.RETEST) {
            lastRetest = now;
        }
    }

    private boolean hasObserved(long now) {
        long toClose = current == null || current.closes == 0 ? 0 : current.nanosToClose;
        return now - stateSince >= Math.max(identified == 0 ? SECOND : 0, 3 * toClose);
    }

    /** Other topics get about as much time as testing a suspect takes from them. */
    private boolean hasYielded(long now) {
        long cost = current == null ? 0 : Math.min(MINUTE, 20 * current.nanosToClose);
        return now - stateSince >= SCAN_LIMIT + cost;
    }

    private int requiredRounds(long now) {
        return now - unstableUntil < 0 || quota.isSuspected(now) ? ROUNDS_ON_UNSTABLE_LINK : 1;
    }

    /** Grows slowly, so that a recovered remote is noticed within a tenth of the time for which it failed. */
    private long delay() {
        return (long) Math.min(
                (double) MINUTE,
                FIRST_DELAY * Math.pow(DELAY_GROWTH, Math.max(0, failuresInARow - FAILURES_WITHOUT_BACK_OFF)));
    }

    /** Replaces the connection back-off after {@link #failedAlone}. */
    public Duration reconnectDelay() {
        return Duration.ofNanos(reconnectDelay);
    }

    /** Starts the time of the current pass again, on a new connection or after a wait. */
    public void restartPass(long now) {
        stateSince = now;
    }

    /** A rate limit keeps a control from being sent, which must not use up the time for finding one. */
    void throttled(long now) {
        if (state == State.CONTROL || state.isTest()) {
            stateSince = now;
        }
    }

    /** The remote responded to a message. */
    public void acknowledged(StoredMessage message, long sentAt, long now) {
        failuresInARow = 0;
        messagesFailedInARow = 0;
        closesInARow = 0;
        if (state == State.IDLE) {
            refusedRepeatedly = false;
            return;
        }
        roundTrip = now - sentAt;
        suspects.accepted(message.message());
        if (current != null && current.is(message)) {
            if (current.closes > 0 && refusedRepeatedly) {
                quota.refusedTemporarily(now - firstCloseAt, now);
            }
            refusedRepeatedly = false;
            unstableUntil = now + MINUTE;
            dismiss(current);
            suspects.removeUncorroborated();
        }
    }

    /** A message was dropped or dead-lettered. */
    public void removed(StoredMessage message) {
        Suspect suspect = suspects.of(message.message().topic());
        if (suspect != null && suspect.is(message)) {
            dismiss(suspect);
        }
    }

    private void dismiss(Suspect suspect) {
        suspects.remove(suspect);
        current = null;
    }

    /**
     * The connection ended with only this message in flight.
     *
     * @param closedByPeer false for a timeout, which is no evidence
     */
    public PublishFailure.Kind failedAlone(
            StoredMessage message, OutboundPublish sent, boolean closedByPeer, long sentAt, long now) {
        if (state == State.IDLE && now - lastFailure >= MINUTE) {
            suspects.clear();
            searchSince = now;
            identified = 0;
        }
        lastRetest = state == State.IDLE ? now : lastRetest;
        closesInARow = closedByPeer && now - sentAt <= DIRECTLY ? closesInARow + 1 : 0;
        firstCloseAt = closesInARow == 1 && !refusedRepeatedly ? now : firstCloseAt;
        refusedRepeatedly |= closesInARow >= CLOSES_OF_A_QUOTA;
        messagesFailedInARow += messagesFailedInARow > 0 && current != null && current.is(message) ? 0 : 1;
        failuresInARow++;
        lastFailure = now;
        controlAfter = now;
        // Retries are paced while connected, so that they do not delay new messages.
        reconnectDelay = state == State.RETRY || state == State.SIMILAR_CONTROL ? FIRST_DELAY : delay();
        // A single failure is usually just a network fault.
        problem = state == State.IDLE ? null : describe(sent);
        Suspect suspect = suspects.failed(message);
        current = suspect;
        if (!suspect.is(message)) {
            suspect.failedControl = message.offset();
            turn.leave(now);
            enter(State.CONTROL, now);
        } else if (isPoison(suspect, closedByPeer && now - sentAt <= DIRECTLY + 4 * roundTrip, now - sentAt, now)) {
            return PublishFailure.Kind.POISON;
        }
        return messagesFailedInARow > 1 ? PublishFailure.Kind.INTERRUPTED : PublishFailure.Kind.INTERRUPTED_ALONE;
    }

    private boolean isPoison(Suspect suspect, boolean closedDirectly, long nanosToClose, long now) {
        sameTopicTried = false;
        suspect.nanosToClose = nanosToClose;
        suspect.closes = closedDirectly ? suspect.closes + 1 : 0;
        suspect.rounds = closedDirectly ? suspect.rounds : 0;
        boolean poison = state == State.CONFIRM && closedDirectly && ++suspect.rounds >= requiredRounds(now);
        if (poison) {
            identified++;
            quota.dismiss();
            closesInARow = 0;
            refusedRepeatedly = false;
            otherCloses = 0;
            messagesFailedInARow = 0;
            dismiss(suspect);
        }
        if (state == State.RETEST && suspect.closes > 1) {
            enter(State.CONFIRM, now);
        } else {
            // Failing controls must not keep the earlier suspects waiting.
            boolean overdue = state != State.RETRY
                    && state != State.RETEST
                    && state != State.CONFIRM
                    && now - lastRetest >= MAX_WITHOUT_RETEST;
            if (state != State.CONTROL && state != State.YIELD) {
                turn.leave(now);
            }
            enter(overdue ? inTurn(State.RETRY, now) : State.CONTROL, now);
        }
        return poison;
    }

    /** The connection ended with no message, or several, in flight. */
    public void connectionLost(boolean idle, long now) {
        otherCloses = now - lastOtherClose < MINUTE ? otherCloses + 1 : 1;
        lastOtherClose = now;
        if (otherCloses >= CLOSES_OF_UNSTABLE_LINK || (idle && state != State.IDLE)) {
            unstableUntil = now + MINUTE;
        }
        if (state != State.IDLE && (state != State.YIELD || idle || now - lastRetest >= MAX_WITHOUT_RETEST)) {
            enter(inTurn(State.RETRY, now), now);
        }
    }

    /** Another user's message was alone in flight at a close. That says nothing about the link, but the remote may refuse everything now. */
    void closedOnOtherUser(long now) {
        controlAfter = now;
        if (state != State.IDLE) {
            enter(State.CONTROL, now);
        }
    }

    /** Ends the search, because an outage or a reported quota explains the failures. */
    public void reset(long now) {
        closesInARow = 0;
        refusedRepeatedly = false;
        suspects.clear();
        messagesFailedInARow = 0;
        enter(State.IDLE, now);
    }

    /** For the status; null unless publishing has failed repeatedly. */
    public @Nullable String problem() {
        return problem;
    }

    private String describe(OutboundPublish sent) {
        return "the connection fails after publishing to %s (%d bytes, QoS %d%s); %s%s"
                .formatted(
                        Printable.of(sent.topic()),
                        sent.payload().length,
                        sent.qos().value(),
                        sent.retain() ? ", retained" : "",
                        messagesFailedInARow > 1
                                ? "other messages fail too, so all are kept"
                                : "the message is kept until the remote accepts another one",
                        PublishFailure.poisonHint(sent));
    }

    /** Resets the back-off, because changed settings may have removed the cause. */
    public void retryNow() {
        failuresInARow = 0;
    }
}
