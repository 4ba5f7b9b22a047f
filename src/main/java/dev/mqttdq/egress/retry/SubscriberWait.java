package dev.mqttdq.egress.retry;

import java.time.Duration;

/**
 * The period of {@code subscriber_wait_s} after a connect, in which a connector retries messages that have reached no
 * subscriber. It is limited, because some topics never get one. Only connected time counts. Each connect begins a new
 * period, less the time that messages have already waited without success. Belongs to the connector's loop.
 */
public final class SubscriberWait {

    /**
     * The connected time that must pass after a failed wait before a connect starts another. It equals the longest
     * back-off. Without it, a topic that has no subscriber would wait for ever on a flapping link.
     */
    private static final long PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * A wait has succeeded once no message has been held for this long. A shorter gap proves nothing, because the first
     * subscriber releases all topics, and those that still have none are then held again.
     */
    private static final long SUCCESS_NANOS = Duration.ofSeconds(5).toNanos();

    private final long waitNanos;

    /** The used part of the current period. */
    private long elapsedNanos;

    /** The time for which messages have waited without success, and the time since that wait has failed. */
    private long unsuccessfulNanos;

    /** The time since a message last waited. */
    private long idleNanos;

    private long countedAtNanos;

    public SubscriberWait(Duration wait) {
        waitNanos = wait.toNanos();
    }

    /** @param moved whether the connector only changed to another connection to the same server */
    public void connected(boolean moved, long nowNanos) {
        if (!moved && unsuccessfulNanos > waitNanos + PAUSE_NANOS) {
            restart();
        } else if (!moved) {
            elapsedNanos = unsuccessfulNanos;
        }
        countedAtNanos = nowNanos;
    }

    public void restart() {
        elapsedNanos = 0;
        unsuccessfulNanos = 0;
    }

    /**
     * Call it periodically while connected.
     *
     * @param unsuccessful whether messages wait for a subscriber, or have found none at the end of this period
     */
    public void advance(boolean unsuccessful, long nowNanos) {
        long step = nowNanos - countedAtNanos;
        countedAtNanos = nowNanos;
        elapsedNanos += step;
        idleNanos = unsuccessful ? 0 : idleNanos + step;
        if (unsuccessful) {
            unsuccessfulNanos += step;
        } else if (idleNanos >= SUCCESS_NANOS) {
            unsuccessfulNanos = 0;
        }
    }

    public boolean isActive() {
        return elapsedNanos < waitNanos;
    }
}
