package dev.mqttdq.mqtt.connection;

import java.time.Duration;

/**
 * Decides when to send the ping whose response confirms that the broker has read the QoS 0 messages before it. A ping
 * and its response cost 64 bytes over TLS, or 26 if the ping travels with a message. So a steady trickle of messages
 * shares one ping among several, while single messages and bursts are confirmed at once. Belongs to the connection's
 * I/O thread; times are monotonic nanoseconds.
 */
final class ConfirmationSchedule {

    static final int MESSAGES_PER_PING = 8;
    /** The longest wait for a ping. It is below the time after which a bridge counts as stalled. */
    static final long MAX_WAIT = Duration.ofSeconds(20).toNanos();

    /** Messages that are closer together belong to one burst. */
    private static final long MIN_GAP = Duration.ofMillis(100).toNanos();

    private long lastWritten;
    private long gap = MAX_WAIT;
    private long previousGap = MAX_WAIT;
    private int burst;

    /** The messages since the last request, and when the first of them was written. */
    private int waiting;

    private long waitingSince;
    /** Whether the trickle has stopped, so that the gap before the next message is not used to estimate its rate. */
    private boolean stopped = true;
    /** Whether the waiting messages include the first one after such a stop. */
    private boolean restarted;

    void written(long now) {
        if (stopped) {
            burst = 0;
        } else if (now - lastWritten >= MIN_GAP) {
            previousGap = gap;
            gap = Math.min(MAX_WAIT, now - lastWritten);
            burst = 0;
        }
        restarted |= stopped;
        stopped = false;
        lastWritten = now;
        burst = Math.min(MESSAGES_PER_PING, burst + 1);
        if (waiting++ == 0) {
            waitingSince = now;
        }
    }

    /** A packet was written whose response will confirm all messages so far. */
    void requested(long now) {
        stopped |= waiting > 0 && !restarted && isOverdue(now);
        restarted = false;
        waiting = 0;
    }

    boolean isDue(long now) {
        boolean nextIsTooLate = lastWritten - waitingSince + expectedGap() * 5 / 4 > MAX_WAIT;
        return restarted
                || waiting >= MESSAGES_PER_PING
                || burst == MESSAGES_PER_PING
                || nextIsTooLate
                || isOverdue(now);
    }

    private boolean isOverdue(long now) {
        return now - lastWritten >= 2 * expectedGap() || now - waitingSince >= MAX_WAIT;
    }

    private long expectedGap() {
        return Math.max(gap, previousGap);
    }
}
