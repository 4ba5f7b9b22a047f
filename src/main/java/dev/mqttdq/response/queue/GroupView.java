package dev.mqttdq.response.queue;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.response.MessageView;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * All that is known about one message group, which is usually a device. Each list has at most 100 entries.
 *
 * @param topicFilter Selects the group's messages in {@code /queue/{name}/messages}
 * @param backlog Stored messages, including those that are delayed or in flight
 * @param consumers Connected consumers that read it, including those of the whole queue
 * @param messages The start of the backlog, in the order of arrival
 * @param deliveries Those of the messages that are in flight, or have been
 * @param deadLetters Those that are kept with this queue
 * @param forwardedDeadLetters The group's messages in the {@code dead_letter_queue}
 * @param outcomes The group's records in the {@code outcome_queue}, newest first
 * @param connections The clients of any instance with a subscription that names the group, and those without a
 *     subscription that have the name of the {@code device}
 * @param warnings Each part that is missing or incomplete, with the cause, or that nothing is known of the name
 * @param queueProblem The {@code problem} of the whole queue, which may concern another group
 * @param device The level of the group that is taken for a user name or client ID; absent in a queue for workers
 * @param activity The logins and refusals of the {@code device}
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record GroupView(
        String group,
        String topicFilter,
        long backlog,
        int consumers,
        List<MessageView> messages,
        List<DeliveryView> deliveries,
        List<MessageView> deadLetters,
        @Nullable String deadLetterQueue,
        List<MessageView> forwardedDeadLetters,
        @Nullable String outcomeQueue,
        List<Outcome> outcomes,
        List<ClientList.Client> connections,
        List<String> warnings,
        @Nullable String queueProblem,
        @Nullable String device,
        @Nullable ClientActivity activity) {

    /**
     * How a message left the queue.
     *
     * @param outcome {@code acknowledged}, or the reason of the drop
     * @param payload Its start; absent if it is binary, or if the account may not read payloads
     * @param username Of the client that last received it
     * @param reasonCode Of that client's PUBACK
     * @param correlationData Base64; absent if the account may not read payloads
     */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Outcome(
            String outcome,
            String id,
            String topic,
            Instant storedAt,
            Instant settledAt,
            int deliveries,
            @Nullable String clientid,
            @Nullable String payload,
            @Nullable String username,
            @Nullable Integer reasonCode,
            @Nullable String correlationData) {}
}
