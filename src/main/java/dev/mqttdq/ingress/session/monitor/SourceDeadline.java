package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Moment;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Proves how old the messages of a session can be, for a bridge with a {@code deadline}. A <i>proof</i> is a moment
 * before which no message that is still to come can have reached the broker.
 *
 * <p>A broker sends a message as soon as its in-flight window has room, and answers a ping in order. If the window had
 * room at the response, every later message thus reached the broker after the ping was sent. Without such a proof, the
 * previous one stays in force, also across a reconnect. A session whose proof is too old is discarded.
 *
 * <p>A broker should resend unacknowledged messages right after the CONNACK. NATS resends them on a timer instead, and
 * answers pings meanwhile. Once a broker has resent a message after a proof, its redeliveries are therefore dated from
 * before the latest series of disconnects.
 *
 * <p>Belongs to the session's loop; any thread may call {@link #earliestArrival}.
 */
public final class SourceDeadline {

    private static final int PINGS_PER_DEADLINE = 6;

    /**
     * The delay of the first ping, because a broker may answer a ping while it is still loading the backlog of a
     * resumed session.
     */
    private static final Duration FIRST_PING = Duration.ofSeconds(1);

    /** The delay of the next ping if the last one gave no complete proof. */
    private static final Duration NEXT_PING = Duration.ofMillis(200);

    /**
     * The part of the deadline that a resumed session needs for its first proof, and for the rounding of the expiry.
     */
    private static final Duration TIME_TO_RESUME = Duration.ofSeconds(5);

    private static final Duration MIN_PING_TIMEOUT = Duration.ofSeconds(3);

    /** A connection that has lasted this long ends a series of disconnects. It is twice the resend timer of NATS. */
    private static final Duration ALL_RESENT = Duration.ofMinutes(1);

    private final Duration deadline;
    private final Duration interval;

    /** The age of the proof up to which the session is resumed. */
    private final Duration resumable;

    private final int assumedWindow;
    private final BrokerSettings source;
    private final ClientRuntime runtime;
    private final Supplier<Optional<Long>> oldestUnacknowledged;
    private final Consumer<Moment> onProof;

    /** No message that is still to come reached the broker before this moment. Null while that is unknown. */
    private volatile @Nullable Moment earliestArrival;

    /** The same for a message that was in flight at that proof, which the broker may deliver again. */
    private volatile @Nullable Moment earliestRedelivery;

    /** The {@link #earliestRedelivery} at the first of the latest series of disconnects; null if there was none. */
    private volatile @Nullable Moment beforeDisconnects;

    /** Whether the broker has ever resent a message after the first proof of a connection. */
    private volatile boolean resendsLate;

    /**
     * Whether the session may deliver retained messages of any age. Before MQTT 5, each SUBSCRIBE queues them, and they
     * can outlast its connection.
     */
    private volatile boolean hasRetainedCopies;

    // The following fields describe the current connection.
    private volatile boolean hasProof;
    private long connectedAtNanos;
    private long lastProofNanos;
    private @Nullable SubscribingConnection connection;
    private @Nullable Long pingSentAtNanos;
    private Duration roundTrip = Duration.ZERO;

    /** The broker's in-flight window is at least this large. */
    private int minWindow;

    /**
     * @param oldestUnacknowledged the arrival time of that message on the current connection, in nanoseconds
     * @param onProof receives each moment up to which a ping has shown the session to be up to date
     */
    public SourceDeadline(
            Duration deadline,
            BrokerSettings source,
            ClientRuntime runtime,
            Supplier<Optional<Long>> oldestUnacknowledged,
            Consumer<Moment> onProof) {
        this.deadline = deadline;
        interval = deadline.dividedBy(PINGS_PER_DEADLINE);
        Duration reserve = Collections.max(List.of(deadline.dividedBy(4), TIME_TO_RESUME));
        resumable = Collections.max(List.of(deadline.dividedBy(2), deadline.minus(reserve)));
        assumedWindow = Math.min(SubscribingConnection.ASSUMED_WINDOW, source.receiveMaximum());
        this.source = source;
        this.runtime = runtime;
        this.oldestUnacknowledged = oldestUnacknowledged;
        this.onProof = onProof;
    }

    /**
     * The longest wait between two connection attempts. It is short, because the commands that are published until the
     * next attempt can be lost.
     */
    public Duration maxReconnectDelay() {
        return Collections.max(List.of(Duration.ofSeconds(1), deadline.dividedBy(10)));
    }

    /** The moment from which the deadline of a message that arrives now counts; null if its age is unknown. */
    public @Nullable Moment earliestArrival(InboundPublish publish) {
        if (publish.retain() && hasRetainedCopies) {
            return null;
        }
        if (!publish.duplicate()) {
            return earliestArrival;
        }
        if (hasProof) {
            resendsLate = true;
        }
        return resendsLate ? beforeDisconnects : earliestRedelivery;
    }

    /**
     * Whether the next CONNECT must discard the session, because its proof is too old for it to catch up within the
     * deadline. Call it while disconnected.
     */
    public boolean needsCleanStart() {
        if (!isProvenWithin(resumable)) {
            // Forget the proof, so that a step back of the system clock cannot make it valid again. The CONNECT that
            // discards the session may go unanswered, and then has to be repeated.
            earliestArrival = null;
        }
        return earliestArrival == null;
    }

    /** The broker has discarded the session, and the new one has no subscription yet. */
    public void startedClean() {
        earliestArrival = runtime.now();
        earliestRedelivery = earliestArrival;
        beforeDisconnects = null;
        hasRetainedCopies = false;
    }

    public void connected(SubscribingConnection next, boolean v5) {
        if (!v5) {
            hasRetainedCopies = true;
        }
        connection = next;
        hasProof = false;
        connectedAtNanos = runtime.loop().nanoTime();
        lastProofNanos = connectedAtNanos;
        pingSentAtNanos = null;
        minWindow = assumedWindow;
        runtime.loop().schedule(Collections.min(List.of(interval, FIRST_PING)), () -> ping(next));
    }

    public void disconnected() {
        boolean wasStable = connection != null && runtime.loop().nanoTime() - connectedAtNanos >= ALL_RESENT.toNanos();
        if (wasStable || beforeDisconnects == null) {
            beforeDisconnects = earliestRedelivery;
        }
        connection = null;
        hasProof = false;
    }

    private void ping(SubscribingConnection pinged) {
        if (pinged != connection) {
            return;
        }
        Moment sentAt = runtime.now();
        long sentAtNanos = runtime.loop().nanoTime();
        pingSentAtNanos = sentAtNanos;
        // The broker's window may be smaller than assumed. If a message from before the last proof is still
        // unacknowledged, it alone may fill the window, so the ping proves nothing.
        boolean storageIsStuck = oldestUnacknowledged
                .get()
                .filter(since -> since - lastProofNanos <= 0)
                .isPresent();
        pinged.countInflight(inflight -> runtime.loop().execute(() -> {
            if (pinged == connection) {
                pingSentAtNanos = null;
                roundTrip = Duration.ofNanos(runtime.loop().nanoTime() - sentAtNanos);
                boolean windowHadRoom = inflight < minWindow && !storageIsStuck;
                // Remember a wider window only while the connection is busy, because mosquitto 2.0.11 widens its window
                // during a burst, and narrows it again afterwards.
                boolean busy = inflight >= assumedWindow;
                minWindow = busy ? Math.max(minWindow, inflight) : assumedWindow;
                Duration delay = NEXT_PING;
                // Accept a new proof only while the last one is within the deadline. After a longer gap, a wrong guess
                // at the window could let messages of any age pass.
                if (windowHadRoom && isProvenWithin(deadline)) {
                    boolean coversRedeliveries = hasProof || inflight == 0;
                    prove(sentAt, inflight);
                    if (coversRedeliveries && !busy) {
                        delay = Collections.max(List.of(delay, interval.minus(roundTrip)));
                    }
                }
                runtime.loop().schedule(delay, () -> ping(pinged));
            }
        }));
    }

    private void prove(Moment pingSentAt, int inflight) {
        if (inflight == 0) {
            earliestRedelivery = pingSentAt;
        } else if (hasProof) {
            // The messages in flight have all arrived since the last proof, so that proof applies to their
            // redeliveries. Before the first proof, some may be redeliveries themselves.
            earliestRedelivery = earliestArrival;
        }
        earliestArrival = pingSentAt;
        hasProof = true;
        lastProofNanos = runtime.loop().nanoTime();
        onProof.accept(pingSentAt);
    }

    /** Why the connection must be replaced; null if it may stay. Call it once a second. */
    public @Nullable RemoteException check() {
        if (connection == null) {
            return null;
        }
        if (!isProvenWithin(deadline)) {
            return new RemoteException(
                    Reason.TIMEOUT, "timeout: the messages at " + source.displayName() + " may exceed the deadline");
        }
        // Give up on an overdue ping, because the keep-alive would notice a dead connection only when it is too late to
        // resume the session. But the ping may only be queued behind an upload, so the connection is kept until shortly
        // before that.
        Duration timeout = Collections.max(List.of(MIN_PING_TIMEOUT, roundTrip.multipliedBy(3)));
        boolean overdue = pingSentAtNanos != null && runtime.loop().nanoTime() - pingSentAtNanos > timeout.toNanos();
        boolean hasTime = isProvenWithin(resumable.minus(maxReconnectDelay()).minusSeconds(1));
        if (overdue && !hasTime && !connection.isReceiving()) {
            return RemoteException.keepAliveTimeout();
        }
        return null;
    }

    private boolean isProvenWithin(Duration period) {
        Moment earliest = earliestArrival;
        return earliest != null && !earliest.remainderOf(period, runtime.now()).isZero();
    }
}
