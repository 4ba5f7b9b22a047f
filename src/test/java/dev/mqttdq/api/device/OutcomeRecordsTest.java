package dev.mqttdq.api.device;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.GroupView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class OutcomeRecordsTest {

    @Test
    void anAcknowledgementCountsOnlyForItsOwnMessage() {
        List<MessageView> records = Stream.of(
                        record("q", "old-0", "acknowledged"),
                        record("q", "old-0", "expired"),
                        record("other", "other-0", "limit"),
                        "not JSON",
                        "{\"queue\": \"q\"}",
                        record("q", "new-0", "deleted"))
                .map(OutcomeRecordsTest::message)
                .toList();

        assertThat(OutcomeRecords.of("q", id -> Optional.empty(), records, false))
                .extracting(GroupView.Outcome::outcome)
                .containsExactly("deleted", "acknowledged");
    }

    @Test
    void correlationDataNeedsTheRightToReadPayloads() {
        List<MessageView> records = List.of(message(record("q", "0", "acknowledged")));

        assertThat(OutcomeRecords.of("q", id -> Optional.empty(), records, false)
                        .get(0))
                .extracting("username", "reasonCode", "correlationData")
                .containsExactly("pump", 16, "AQI=");
        assertThat(OutcomeRecords.of("q", id -> Optional.empty(), records, true)
                        .get(0)
                        .correlationData())
                .isNull();
    }

    private static MessageView message(String payload) {
        ObjectNode json = Responses.JSON.createObjectNode().put("topic", "d/1").put("payload", payload);
        json.putObject("properties").put("correlation_data", "AQI=");
        return Responses.read(json, MessageView.class);
    }

    private static String record(String queue, String messageId, String outcome) {
        return """
                {"queue": "%s", "id": "0-0", "message_id": "%s", "outcome": "%s", "user": "pump", "reason_code": 16,
                 "stored_at": "2030-01-01T00:00:00Z", "settled_at": "2030-01-01T00:00:01Z"}
                """.formatted(queue, messageId, outcome);
    }
}
