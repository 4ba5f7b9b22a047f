package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The progress of a drain. It includes nulls explicitly, because Actuator's mapper omits them.
 *
 * @param leaving null unless the drain was requested with {@code if_leaving}
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.ALWAYS)
public record DrainResponse(
        String state,
        @Nullable Boolean leaving,
        @Nullable String leavingReason,
        List<Backlog> bridges,
        List<Backlog> queues) {

    /** The progress of one bridge or queue. Exactly one of {@code bridge} and {@code queue} is set. */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.ALWAYS)
    public record Backlog(
            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String bridge,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String queue,

            boolean drained,
            long remaining,
            boolean sessionEnded,
            @Nullable String reason,
            String directory) {}
}
