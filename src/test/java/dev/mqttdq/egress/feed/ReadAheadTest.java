package dev.mqttdq.egress.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadAheadTest {

    private final AttemptHistory attempts = new AttemptHistory();
    private final ReadAhead readAhead = new ReadAhead(attempts);

    @BeforeEach
    void read() {
        readAhead.history.addAll(List.of(message(10), message(11), message(12)));
        readAhead.live.addAll(List.of(message(90), message(91)));
        readAhead.resumed.add(message(1));
    }

    @Test
    void resumedMessagesPrecedeNewOnesAndTheHistory() {
        assertThat(sent(false)).containsExactly(1L, 90L, 91L, 10L, 11L, 12L);
    }

    @Test
    void theHistoryCanHaveEverySecondTurn() {
        assertThat(sent(true)).containsExactly(1L, 90L, 10L, 91L, 11L, 12L);
    }

    @Test
    void suspectsPrecedeAllOthers() {
        attempts.suspect(11);
        attempts.suspect(90);

        assertThat(sent(false)).containsExactly(90L, 10L, 11L, 1L, 91L, 12L);
    }

    private List<Long> sent(boolean alternates) {
        List<Long> offsets = new ArrayList<>();
        while (!readAhead.isEmpty()) {
            Deque<StoredMessage> line = readAhead.nextLine(alternates);
            offsets.add(line.element().offset());
            attempts.forget(line.element().offset());
            readAhead.take(line);
        }
        return offsets;
    }

    private static StoredMessage message(long offset) {
        return new StoredMessage(
                offset,
                new ApplicationMessage("t", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                null);
    }
}
