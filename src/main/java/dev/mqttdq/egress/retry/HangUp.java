package dev.mqttdq.egress.retry;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The history of a suspected poison message. A <i>hang-up</i> is the end of a connection while that message was alone
 * in flight. Times are monotonic.
 *
 * @param count the consecutive hang-ups on its topic; 0 once it is dead-lettered, and before it is first sent alone
 * @param untilTimeoutNanos what was left of {@code hang_up_timeout_s}; {@link Long#MAX_VALUE} if it is not running
 * @param byRemote whether the peer closed the connection the last time; false if it was a timeout
 * @param description the text for the status
 */
public record HangUp(
        long offset,
        int count,
        Evidence evidence,
        long lastNanos,
        long retryAtNanos,
        long untilTimeoutNanos,
        boolean byRemote,
        String description) {

    /**
     * Orders the retries. First comes a message that follows a dead-lettered one of its topic, because its
     * acknowledgement lets other timeouts expire. Next is a message whose timeout has expired, because its next attempt
     * either delivers or dead-letters it. Then a message with one hang-up, which a network fault can explain, goes
     * before those with more.
     */
    static Comparator<HangUp> retryOrder(long now) {
        return Comparator.<HangUp, Boolean>comparing(hangUp -> now - hangUp.lastNanos < hangUp.untilTimeoutNanos)
                .thenComparingInt(hangUp -> Math.min(hangUp.count, 2))
                .thenComparing((one, other) -> Long.signum(one.retryAtNanos - other.retryAtNanos));
    }

    /**
     * The evidence that the message, and not the link, causes the closes.
     *
     * @param failingNanos the time that counts toward {@code hang_up_timeout_s}
     * @param clockNanos the time of the last hang-up, on the clock of {@link HangUpEvidence}, which stops during
     *     outages
     * @param attempts how often the peer has closed the connection while the message was alone in flight
     */
    public record Evidence(long firstNanos, long failingNanos, long clockNanos, int attempts) {

        /**
         * Adds a hang-up. A network timeout says nothing about the message, so only the time between two closes by the
         * peer counts. It is capped at the real time between them, because that clock jumps forward when a short outage
         * of an unstable link is counted afterwards.
         */
        Evidence plus(boolean byRemote, @Nullable HangUp earlier, long clock, long now) {
            long added = 0;
            if (byRemote && earlier != null && earlier.byRemote) {
                added = Math.max(0, Math.min(clock - clockNanos, now - earlier.lastNanos));
            }
            return new Evidence(firstNanos, failingNanos + added, clock, byRemote ? attempts + 1 : attempts);
        }
    }

    /**
     * Creates the entry of a suspected message that has not been sent alone yet. It has to wait, because the connect
     * budget allows no further reconnect.
     */
    public static HangUp untested(long offset, String description, long now) {
        return new HangUp(offset, 0, new Evidence(now, 0, 0, 0), now, now, Long.MAX_VALUE, false, description);
    }

    public boolean isUntested() {
        return count == 0 && evidence.attempts == 0;
    }

    /** Whether a result of {@link HangUpEvidence#hungUp} makes the message a dead letter. */
    public boolean isConclusive() {
        return count == 0;
    }
}
