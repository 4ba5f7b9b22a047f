package dev.mqttdq.response.queue;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.response.FailedNode;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * Connections to the listeners of all instances.
 *
 * @param failedNodes The instances whose connections are missing
 * @param activity Only if the request has a {@code name}
 */
@JsonNaming(SnakeCaseStrategy.class)
public record ClientList(
        List<Client> data,
        List<FailedNode> failedNodes,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ClientActivity activity) {

    /**
     * @param username Absent for an anonymous client
     * @param node The instance to which it is connected
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Client(
            String clientid,
            @Nullable String username,
            String address,
            String node,
            Instant since,
            List<String> subscriptions) {}
}
