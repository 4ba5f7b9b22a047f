package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.status.BridgeSnapshot.either;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The dead letters and recent drops of a {@link BridgeSnapshot}.
 *
 * @param deadLetters Dead letters stored on disk
 * @param lastDeadLetter Topic and reason of the latest dead letter since startup; null if there is none
 * @param losing Rate and reason of message loss; null if there was none in the last five minutes
 * @param droppingDeadLetters Whether dead letters were dropped at queue.dead_letter_bytes in the last five minutes
 * @param lossEnded Whether the reported loss has stopped
 * @param evictedDeadLetters Dead letters that were dropped at queue.dead_letter_bytes since startup
 */
@JsonNaming(SnakeCaseStrategy.class)
public record LossReport(
        long deadLetters,
        @Nullable String lastDeadLetter,
        @Nullable Losing losing,
        boolean droppingDeadLetters,
        boolean lossEnded,
        long evictedDeadLetters) {

    public static final LossReport NONE = new LossReport(0, null, null, false, false, 0);

    LossReport plus(LossReport other) {
        return new LossReport(
                deadLetters + other.deadLetters,
                lastDeadLetter == null ? other.lastDeadLetter : lastDeadLetter,
                either(losing, other.losing, Losing::plus),
                droppingDeadLetters || other.droppingDeadLetters,
                (lossEnded || other.lossEnded) && !continues() && !other.continues(),
                evictedDeadLetters + other.evictedDeadLetters);
    }

    private boolean continues() {
        return !lossEnded && (losing != null || droppingDeadLetters);
    }
}
