package dev.mqttdq.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.flow.SharedLimit;
import org.junit.jupiter.api.Test;

class RecentValuesTest {

    private static final int TOPICS = 1_000;
    private static final byte[] ON = {1};
    private static final byte[] OFF = {0};

    private final RecentValues values = new RecentValues(TOPICS, new SharedLimit(2 * TOPICS, 2 * TOPICS));

    @Test
    void comparesWithTheLastValueOfATopic() {
        values.put("a", OFF);
        values.put("a", ON);
        values.putAny("b");
        values.put("b", ON);

        assertThat(values.matches("a", ON)).isTrue();
        assertThat(values.differs("a", OFF)).isTrue();
        assertThat(values.matches("b", OFF)).isTrue();
        assertThat(values.matches("unknown", ON) || values.differs("unknown", ON))
                .isFalse();
    }

    @Test
    void evictsTheLeastRecentlyWrittenTopic() {
        for (int i = 0; i < 2 * TOPICS; i++) {
            values.put("t" + i, ON);
        }
        values.put("t0", ON);

        assertThat(values.matches("t0", ON)).isTrue();
        assertThat(values.matches("t1", ON)).isFalse();
        for (int i = TOPICS; i < 2 * TOPICS; i++) {
            assertThat(values.matches("t" + i, ON)).isTrue();
        }
    }

    @Test
    void aRemovedTopicIsUnknownHoweverOldItsValueIs() {
        values.put("empty", new byte[0]);
        for (int i = 0; i < TOPICS; i++) {
            values.put("t" + i, ON);
        }
        assertThat(values.matches("empty", new byte[0])).isTrue();

        values.remove("empty");
        assertThat(values.matches("empty", new byte[0]) || values.differs("empty", ON))
                .isFalse();
    }
}
