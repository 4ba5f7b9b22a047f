package dev.mqttdq.response;

import java.util.List;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The messages that a bridge delivered since the previous request.
 *
 * @param gap Whether an unknown number of messages is missing, because the cursor has expired or an instance was
 *     replaced or unreachable
 */
@JsonNaming(SnakeCaseStrategy.class)
public record TailResponse(
        List<MessageView> messages,
        long missed,
        boolean gap,
        String cursor,
        String instance,
        List<FailedNode> failedNodes) {}
