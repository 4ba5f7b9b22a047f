package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** Where a list continues, and the nodes whose part of it is missing. */
@JsonNaming(SnakeCaseStrategy.class)
public record PageMeta(
        boolean hasnext,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cursor,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<FailedNode> failedNodes) {}
