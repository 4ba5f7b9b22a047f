package dev.mqttdq.egress.flow;

import java.time.Duration;

/**
 * Multiplies the {@link DrainPace}, the automatic rate limit for sending a backlog (a <em>drain</em>), on a link that
 * is seldom up. A link that is up for a tenth of the time must carry ten times the input. A <em>cycle</em> lasts from
 * the start of a rate-limited drain to a later connect. The factor doubles if a connection has ended during that drain,
 * and the backlog has hardly shrunk in that cycle. Thread-safe.
 */
public final class PaceFactor {

    /**
     * A shorter cycle is not judged, so that a few disconnects during a drain do not raise the rate. A delay can be
     * made up for later, but the messages that a slow subscriber loses in a flood cannot.
     */
    private static final long MIN_CYCLE_NANOS = Duration.ofMinutes(15).toNanos();

    /** A healthy drain sends this many times its input. */
    private static final double HEALTHY = 2;

    /**
     * The factor doubles for the first time only if a cycle sends less than this many times its input, so that a brief
     * outage in a healthy drain changes nothing.
     */
    private static final double TOO_SLOW = 1.25;

    private static final int MAX_FACTOR = 1 << 16;

    /**
     * The state that is kept across restarts.
     *
     * @param longestConnection the longest connection since the factor first doubled. A connection that lasts twice as
     *     long resets the factor.
     */
    public record State(int factor, Duration longestConnection) {
        public static final State NONE = new State(1, Duration.ZERO);

        public State {
            if (factor < 1 || factor > MAX_FACTOR) {
                throw new IllegalArgumentException("the pace factor " + factor + " is out of range");
            }
        }

        private State after(Duration connection) {
            // The duration is rounded up to whole seconds, so that similar connections do not change the state and
            // cause another write.
            return connection.toSeconds() < longestConnection.toSeconds()
                    ? this
                    : new State(factor, Duration.ofSeconds(connection.toSeconds() + 1));
        }
    }

    /** What the bridge does at the time of a sample. */
    public enum Sending {
        DISCONNECTED,
        /** No limit holds a message back. */
        CAUGHT_UP,
        /** The link, or another limit than the pace, holds messages back. */
        LIMITED,
        PACED
    }

    private volatile State state;

    private boolean connected;
    private long connectedAtNanos;
    private long disconnectedAtNanos;

    /**
     * Whether a drain is in progress: the rate limit has held back a backlog, and the bridge has not caught up since.
     */
    private boolean draining;

    private long cycleBeganNanos;
    private long receivedInCycle;
    private long sentInCycle;
    private boolean doubledInCycle;

    public PaceFactor(State stored) {
        state = stored;
    }

    public State state() {
        return state;
    }

    /** The counts are those since the previous sample. */
    synchronized void sample(Sending sending, long received, long sent, long nowNanos) {
        boolean isConnected = sending != Sending.DISCONNECTED;
        boolean cycleIsLong = nowNanos - cycleBeganNanos >= MIN_CYCLE_NANOS;
        if (!connected && draining && cycleIsLong) {
            doubleIfTooSlow();
        }
        if (isConnected && !connected) {
            connectedAtNanos = nowNanos;
            draining &= !cycleIsLong;
        } else if (connected && !isConnected) {
            disconnectedAtNanos = nowNanos;
            state = state.factor == 1 ? state : state.after(Duration.ofNanos(nowNanos - connectedAtNanos));
        }
        connected = isConnected;

        if (sending == Sending.PACED && !draining) {
            beginCycle(nowNanos);
        }
        draining &= sending != Sending.CAUGHT_UP;
        receivedInCycle += received;
        sentInCycle += sent;

        if (isConnected && nowNanos - connectedAtNanos > 2 * state.longestConnection.toNanos()) {
            state = State.NONE;
        }
    }

    private void beginCycle(long nowNanos) {
        draining = true;
        cycleBeganNanos = nowNanos;
        receivedInCycle = 0;
        sentInCycle = 0;
        doubledInCycle = false;
    }

    /**
     * Doubles the factor if the cycle has sent too little. It runs during the outage instead of at the next connect,
     * because a vehicle may be switched off before that.
     */
    private void doubleIfTooSlow() {
        // Once the link is known to be seldom up, a backlog that barely shrinks would last for many hours.
        boolean isTooSlow = sentInCycle < (state.factor == 1 ? TOO_SLOW : HEALTHY) * receivedInCycle;
        if (isTooSlow && !doubledInCycle && state.factor < MAX_FACTOR) {
            doubledInCycle = true;
            long drained = Math.min(disconnectedAtNanos - connectedAtNanos, disconnectedAtNanos - cycleBeganNanos);
            state = new State(2 * state.factor, state.longestConnection).after(Duration.ofNanos(drained));
        }
    }
}
