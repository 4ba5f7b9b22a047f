package dev.mqttdq.response.queue;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The deliveries of a message that is still in its queue.
 *
 * @param id The message's ID in {@code /queue/{name}/messages}
 * @param attempts Deliveries so far. Those before a restart count as one.
 * @param clientid The client that has it; absent unless it is in flight
 * @param inflightMs How long it has been in flight, in milliseconds
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record DeliveryView(
        String id, int attempts, @Nullable String clientid, long inflightMs) {}
