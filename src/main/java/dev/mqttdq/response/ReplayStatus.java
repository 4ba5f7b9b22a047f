package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The copies of delivered messages that a bridge keeps, and its latest replay, which sends such copies again. */
@JsonNaming(SnakeCaseStrategy.class)
public record ReplayStatus(
        boolean enabled,
        long keptMessages,
        long keptBytes,
        @Nullable Instant keptSince,
        long notKept,
        @Nullable String problem,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Replay replay) {

    /** @param delivered Messages that the remote has acknowledged */
    public record Replay(
            Instant from,
            @Nullable Instant to,
            String topic,
            String state,
            long messages,
            long bytes,
            long sent,
            long delivered,
            @Nullable String reason) {}
}
