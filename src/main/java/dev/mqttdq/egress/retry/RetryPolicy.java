package dev.mqttdq.egress.retry;

import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.store.DropReason;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether and when a failed message is retried.
 *
 * @param maxAttempts {@code max_publish_retries}: total attempts; 0 acts as 1, and -1 is unlimited
 * @param delays between the attempts for a rejected message
 */
public record RetryPolicy(int maxAttempts, BackOff delays) {

    /** Returns the reason to dead-letter the message, or null to retry it. */
    @Nullable
    DropReason deadLetterReason(PublishFailure failure, int attempt) {
        DropReason exhausted = maxAttempts >= 0 && attempt >= maxAttempts ? DropReason.RETRIES_EXHAUSTED : null;
        return switch (failure.kind()) {
            case REJECTED ->
                failure.cause().code() == ReasonCodes.PACKET_TOO_LARGE ? DropReason.PACKET_TOO_LARGE : exhausted;
            case INTERRUPTED -> null;
            case INTERRUPTED_ALONE -> exhausted;
            case POISON -> DropReason.HUNG_UP;
        };
    }
}
