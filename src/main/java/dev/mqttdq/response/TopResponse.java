package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The topics of a bridge with the most traffic.
 *
 * @param continuous Whether `traffic.count_topics` is set
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonPropertyOrder("counts")
public record TopResponse(
        @JsonUnwrapped TopicCounts counts,
        long seconds,
        boolean continuous,
        String instance,
        List<FailedNode> failedNodes) {}
