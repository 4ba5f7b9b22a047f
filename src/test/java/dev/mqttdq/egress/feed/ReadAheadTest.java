package dev.mqttdq.egress.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

class ReadAheadTest {

    private final ReadAhead readAhead = new ReadAhead();

    @Test
    void messagesGoAheadInTheOrderOfReading() {
        readAhead.addHistory(List.of(message(1, "busy")));
        readAhead.addAhead(List.of(message(90, "alarm"), message(5, "rare")), any -> true);

        assertThat(sent(false, any -> false)).containsExactly(90L, 5L, 1L);
    }

    @Test
    void earlierMessagesOfATopicGoAheadWithIt() {
        readAhead.addHistory(List.of(message(1, "busy"), message(2, "rare"), message(3, "rare")));
        readAhead.addAhead(List.of(message(90, "alarm"), message(50, "rare")), any -> true);

        assertThat(sent(false, any -> false)).containsExactly(90L, 2L, 3L, 50L, 1L);
    }

    @Test
    void theHistoryTakesItsTurnOnlyIfItIsOlderThanAllThatGoAhead() {
        readAhead.addAhead(List.of(message(90, "busy"), message(1, "rare"), message(91, "busy")), any -> false);
        readAhead.addHistory(List.of(message(2, "rare"), message(3, "busy")));

        assertThat(sent(true, any -> false)).containsExactly(90L, 1L, 2L, 91L, 3L);
    }

    @Test
    void urgentHistoryGoesFirstButKeepsTheOrderOfItsTopic() {
        readAhead.addAhead(List.of(message(2, "rare"), message(50, "other")), any -> true);
        readAhead.addHistory(List.of(message(1, "busy"), message(3, "rare"), message(4, "busy")));

        assertThat(sent(false, offset -> offset <= 3)).containsExactly(1L, 2L, 3L, 50L, 4L);
    }

    private List<Long> sent(boolean alternates, LongPredicate isUrgent) {
        List<Long> offsets = new ArrayList<>();
        while (!readAhead.isEmpty()) {
            offsets.add(readAhead.poll(alternates, isUrgent).offset());
        }
        return offsets;
    }

    private static StoredMessage message(long offset, String topic) {
        return new StoredMessage(
                offset,
                new ApplicationMessage(topic, new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                null);
    }
}
