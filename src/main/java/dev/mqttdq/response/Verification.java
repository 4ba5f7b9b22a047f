package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.Labelled;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The result of one probe.
 *
 * @param reason Why delivery was not verified, and the next action
 * @param sent Messages that the source broker acknowledged
 * @param missing Sent messages that were not seen at the destination
 * @param medianLatencyMs From publishing to first arrival; null if nothing arrived
 * @param firstHop Only with first_hop: the messages that the source broker kept, by QoS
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
        @Nullable Long maxLatencyMs,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<Kept> firstHop) {

    /** How many messages of one QoS the source broker kept for a disconnected session. */
    public record Kept(int qos, int sent, int kept) {}

    public enum Outcome implements Labelled {
        /** An independent subscriber at the destination received every message, or a receipt confirmed them. */
        VERIFIED,
        /** The destination acknowledged the messages to the bridge, but the probe could not observe them. */
        ACKNOWLEDGED_NOT_VERIFIED,
        FAILED
    }
}
