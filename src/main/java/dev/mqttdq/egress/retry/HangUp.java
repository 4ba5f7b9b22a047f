package dev.mqttdq.egress.retry;

import java.util.Comparator;

/**
 * The history of a message that was alone in flight when its connection ended. Times are monotonic.
 *
 * @param count of the consecutive hang-ups on its topic; 0 once it is dead-lettered
 * @param sinceNanos when its {@code hang_up_timeout_s} began
 * @param byRemote false if the last one was a timeout
 * @param description for the status
 */
public record HangUp(
        long offset,
        int count,
        long sinceNanos,
        long lastNanos,
        long retryAtNanos,
        boolean byRemote,
        String description) {
    /** A message that a network fault has hit once does not wait for those that always fail. */
    public static final Comparator<HangUp> RETRY_ORDER = Comparator.<HangUp, Boolean>comparing(
                    hangUp -> hangUp.count != 1)
            .thenComparing((one, other) -> Long.signum(one.retryAtNanos - other.retryAtNanos));
}
