package dev.mqttdq.verify;

import dev.mqttdq.message.Labelled;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The result of one probe.
 *
 * @param reason the cause and the next action; null if verified
 * @param sent messages that the source broker acknowledged
 * @param missing sent messages that were not seen at the destination
 * @param medianLatencyMs from publishing to first arrival; null if nothing arrived
 */
@JsonNaming(SnakeCaseStrategy.class)
public record Verification(
        String bridge,
        String topic,
        String remoteTopic,
        Outcome outcome,
        @Nullable String reason,
        int sent,
        int delivered,
        int missing,
        int duplicates,
        @Nullable Long medianLatencyMs,
        @Nullable Long maxLatencyMs) {

    public enum Outcome implements Labelled {
        /** An independent subscriber at the destination received every message, or a receipt confirmed them. */
        VERIFIED,
        /** The destination acknowledged the messages to the bridge, but the probe could not observe them. */
        ACKNOWLEDGED_NOT_VERIFIED,
        FAILED
    }
}
