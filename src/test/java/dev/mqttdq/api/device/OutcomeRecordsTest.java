package dev.mqttdq.api.device;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.GroupView;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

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
                .map(payload -> Responses.read(
                        Responses.JSON.createObjectNode().put("topic", "d/1").put("payload", payload),
                        MessageView.class))
                .toList();

        assertThat(OutcomeRecords.of("q", records, false))
                .extracting(GroupView.Outcome::outcome)
                .containsExactly("deleted", "acknowledged");
    }

    private static String record(String queue, String messageId, String outcome) {
        return """
                {"queue": "%s", "id": "0-0", "message_id": "%s", "outcome": "%s",
                 "stored_at": "2030-01-01T00:00:00Z", "settled_at": "2030-01-01T00:00:01Z"}
                """.formatted(queue, messageId, outcome);
    }
}
