package dev.mqttdq.api.device;

import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.queue.GroupView.Outcome;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads the records that a queue has added to its {@code outcome_queue}. */
final class OutcomeRecords {

    private OutcomeRecords() {}

    /**
     * Parses the records, and returns one outcome for each message of the given queue, newest first. Records of other
     * queues are skipped, because several queues may share an outcome queue.
     *
     * @param nameOfId the present name of the queue with an ID
     */
    static List<Outcome> of(
            String queue, Function<String, Optional<String>> nameOfId, List<MessageView> records, boolean redacted) {
        Map<String, Optional<String>> names = new HashMap<>();
        Map<String, Outcome> byMessage = new LinkedHashMap<>();
        for (MessageView record : records) {
            try {
                JsonNode json = JsonMapper.shared().readTree(record.payload());
                // Identify the queue by the ID at the start of message_id, which a rename does not change. The record's
                // field "queue" has the name that the queue had when the record was written.
                String queueId = json.path("message_id").asString("").split("-", 2)[0];
                String owner = names.computeIfAbsent(queueId, nameOfId)
                        .orElse(json.path("queue").asString(""));
                if (owner.equals(queue)) {
                    // Use message_id as the key, because the shorter field "id" can repeat after the queue has moved or
                    // was created again.
                    byMessage.merge(
                            json.required("message_id").asString(),
                            outcome(record, json, redacted),
                            OutcomeRecords::valid);
                }
            } catch (JacksonException | DateTimeParseException notARecord) {
                // Skip it. The outcome queue also stores any other message that is published to its topic filter.
            }
        }
        List<Outcome> outcomes = new ArrayList<>(byMessage.values());
        outcomes.sort(Comparator.comparing(Outcome::settledAt));
        Collections.reverse(outcomes);
        return outcomes;
    }

    /**
     * Chooses between two outcomes of one message, which can exist after a crash. An acknowledgement wins, and
     * otherwise the later outcome.
     */
    private static Outcome valid(Outcome earlier, Outcome later) {
        return earlier.outcome().equals("acknowledged") ? earlier : later;
    }

    private static Outcome outcome(MessageView record, JsonNode json, boolean redacted) {
        return new Outcome(
                json.required("outcome").asString(),
                json.required("id").asString(),
                record.topic(),
                Instant.parse(json.required("stored_at").asString()),
                Instant.parse(json.required("settled_at").asString()),
                json.path("deliveries").asInt(0),
                json.path("client_id").stringValue(null),
                redacted ? null : json.path("payload").stringValue(null),
                json.path("user").stringValue(null),
                json.path("reason_code").isInt() ? json.path("reason_code").intValue() : null,
                redacted ? null : record.properties().correlationData());
    }
}
