package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The overall status of the bridges and the configuration. The problems of queues do not affect it. */
@JsonNaming(SnakeCaseStrategy.class)
public record StatusResponse(
        String plugin,
        ClusterStatus cluster,
        String status,
        int bridgeCount,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String config,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> configProblems,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> configWarnings,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<QueueProblem> queueProblems) {}
