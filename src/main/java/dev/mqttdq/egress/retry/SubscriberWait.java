package dev.mqttdq.egress.retry;

import java.time.Duration;

/**
 * The period of {@code subscriber_wait_s} after a connect, in which a connector retries messages that have reached no
 * subscriber. It is limited, because some topics never get one. Only connected time counts. Belongs to the connector's
 * loop.
 */
public final class SubscriberWait {

    /**
     * The connected time that must pass after a wait before a connect starts another. It equals the longest back-off.
     * Without it, a topic that has no subscriber would wait for ever on a flapping link.
     */
    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    private final long waitNanos;

    /** Whether a message has been held back in this period. Until then, each connect restarts the period. */
    private boolean used;

    /** The connected time since the current wait began. */
    private long elapsedNanos;

    private long countedAtNanos;

    public SubscriberWait(Duration wait) {
        waitNanos = wait.toNanos();
    }

    /** @param moved whether the connector only changed to another connection to the same server */
    public void connected(boolean moved, long nowNanos) {
        if (!moved && (!used || elapsedNanos > waitNanos + PAUSE_NANOS)) {
            restart();
        }
        countedAtNanos = nowNanos;
    }

    public void restart() {
        elapsedNanos = 0;
        used = false;
    }

    /** Call it periodically while connected. */
    public void advance(long nowNanos) {
        elapsedNanos += nowNanos - countedAtNanos;
        countedAtNanos = nowNanos;
    }

    /** Records that a message is held back, so that a reconnect no longer restarts the period. */
    public void use() {
        used = true;
    }

    public boolean isActive() {
        return elapsedNanos < waitNanos;
    }
}
