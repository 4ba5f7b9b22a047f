package dev.mqttdq.ingress.session;

import static dev.mqttdq.ingress.session.BacklogDelivery.WINDOW;
import static dev.mqttdq.ingress.session.BacklogDelivery.WINDOWED;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a {@link BacklogDelivery#WINDOWED} broker may have paused in the middle of a backlog, which it does
 * only after it has sent a full <i>window</i> of about 1,000 in-flight messages. On a slow link, a window arrives no
 * faster than steady traffic, but it delays the response to a ping. Arrivals are therefore also counted in intervals
 * that each last until a ping is answered; a window spans at most two of them. Belongs to the session's loop.
 */
final class PauseWatch {

    private static final int PAUSE_SECONDS = WINDOWED.maxPauseSeconds();

    /** How many reconnects may extend the wait after one window. The limit lets the wait end on a flapping link. */
    private static final int RECONNECTS_PER_WINDOW = 3;

    private final SerialLoop loop;

    /** The total arrivals at the ends of the last four intervals, oldest first. */
    private final long[] totals = new long[4];

    private @Nullable SubscribingConnection sampled;
    private AtomicBoolean answered = new AtomicBoolean(true);
    private int unansweredSeconds;
    private long windowAtNanos;
    private boolean wasConnected;
    private int reconnectsLeft = RECONNECTS_PER_WINDOW;
    private long receivedWindows;
    private int secondsSinceWindow = PAUSE_SECONDS;

    /** @param createdNanos the time of the edit, just before which the window may have been full */
    PauseWatch(SerialLoop loop, long createdNanos) {
        this.loop = loop;
        windowAtNanos = createdNanos;
    }

    void windowArrived() {
        windowAtNanos = loop.nanoTime();
        reconnectsLeft = RECONNECTS_PER_WINDOW;
    }

    /**
     * Reports a possible reconnect. {@link #sample} could not notice it, because a shared connection is still the same
     * object afterwards.
     */
    void interrupted() {
        sampled = null;
    }

    /**
     * Call it once a second.
     *
     * @param doubled whether the traffic consists of the duplicates of new messages
     */
    void sample(SubscribingConnection connection, long total, boolean doubled) {
        secondsSinceWindow = total / WINDOW > receivedWindows ? 0 : secondsSinceWindow + 1;
        receivedWindows = total / WINDOW;
        if (!connection.equals(sampled)) {
            reconnected(connection);
        }
        if (!answered.get()) {
            unansweredSeconds++;
            return;
        }
        if (total > totals[3]) {
            AtomicBoolean response = new AtomicBoolean();
            answered = response;
            connection.ping(() -> response.set(true));
        }
        endInterval(total, doubled);
    }

    /**
     * Restarts the wait after a reconnect, because a window that was due during the outage may come only after another
     * pause.
     */
    private void reconnected(SubscribingConnection connection) {
        sampled = connection;
        answered = new AtomicBoolean(true);
        if (wasConnected && reconnectsLeft > 0) {
            reconnectsLeft--;
            windowAtNanos = loop.nanoTime();
        }
        wasConnected = true;
    }

    private void endInterval(long total, boolean doubled) {
        long lastTwo = total - totals[2];
        boolean staysFull = unansweredSeconds > 0 && !doubled;
        if (lastTwo >= WINDOW && (staysFull || WINDOWED.isSurge(lastTwo, totals[2] - totals[0]))) {
            windowArrived();
        }
        System.arraycopy(totals, 1, totals, 0, 3);
        totals[3] = total;
        unansweredSeconds = 0;
    }

    /** Whether the present traffic may be only the new messages that overtake a paused backlog. */
    boolean mayHideInTraffic() {
        // Stop counting an unanswered ping after the length of a pause, because a broker may ignore pings.
        boolean windowMayBeArriving = unansweredSeconds > 0 && unansweredSeconds < PAUSE_SECONDS;
        return windowMayBeArriving || windowWasFull();
    }

    /**
     * Whether the present silence may be a pause in the backlog. Waiting in silence causes no duplicates, so every
     * 1,000 messages count as a window here, however slowly they arrived.
     */
    boolean mayExplainSilence() {
        return secondsSinceWindow < PAUSE_SECONDS || windowWasFull();
    }

    private boolean windowWasFull() {
        return Duration.ofNanos(loop.nanoTime() - windowAtNanos).toSeconds() < PAUSE_SECONDS;
    }
}
