package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** Which nodes responded and which failed. */
@JsonNaming(SnakeCaseStrategy.class)
public record ClusterStatus(
        boolean complete,
        List<String> respondedNodes,
        List<FailedNode> failedNodes,
        long timeoutMs,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<?> engineProblems) {}
