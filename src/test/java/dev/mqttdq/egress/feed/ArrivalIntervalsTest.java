package dev.mqttdq.egress.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ArrivalIntervalsTest {

    private static final long INTERVAL = 1_000;

    private final TreeMap<Long, StoredMessage> unsettled = new TreeMap<>();
    private final List<StoredMessage> sent = new ArrayList<>();
    private ArrivalIntervals intervals = create();
    private long nextOffset;
    private long readUpTo = -1;

    private ArrivalIntervals create() {
        return new ArrivalIntervals(
                held -> assertThat(unsettled.remove(held.offset())).isNotNull(),
                held -> send(held.offset()),
                HoldLimits.of(new MemoryBudget(1L << 30)).intervals().join());
    }

    /** With rewinds, and a clock that steps back. */
    @Test
    void eachMessageIsSettledOnceInOrderAndTheLastValueIsSent() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            intervals = create();
            sent.clear();
            Map<String, Long> lastStored = new HashMap<>();
            long now = 100 * INTERVAL;
            for (int step = 0; step < 200; step++) {
                now += random.nextInt(50) == 0 ? -10 * INTERVAL : random.nextLong(INTERVAL / 2);
                String topic = "t" + random.nextInt(3);
                lastStored.put(topic, store(topic, now));
                switch (random.nextInt(8)) {
                    case 0 -> {
                        intervals.rewound();
                        readUpTo = -1;
                    }
                    case 1, 2 -> read(random.nextInt(10));
                    case 3 -> {
                        read(Integer.MAX_VALUE);
                        intervals.caughtUp(now, INTERVAL);
                    }
                    default -> {}
                }
            }
            read(Integer.MAX_VALUE);
            intervals.caughtUp(now + 2 * INTERVAL, INTERVAL);

            assertThat(unsettled).as("seed %d", seed).isEmpty();
            assertThat(intervals.size()).isZero();
            for (Map.Entry<String, Long> last : lastStored.entrySet()) {
                assertThat(offsetsSent(last.getKey()))
                        .as("seed %d", seed)
                        .isSorted()
                        .endsWith(last.getValue());
            }
        }
    }

    @Test
    void aMessageThatWasGivenBackIsNotSentBeforeItIsReadAgain() {
        store("t", 0);
        long held = store("t", 1);
        read(2);

        intervals.giveBack("t"::equals, returned -> readUpTo = returned.offset() - 1);
        intervals.caughtUp(2 * INTERVAL, INTERVAL);

        assertThat(offsetsSent("t")).doesNotContain(held);
        read(1);
        assertThat(offsetsSent("t")).endsWith(held);
    }

    @Test
    void topicsBeyondTheLimitAreNotThinned() {
        for (int topic = 0; topic < 20_100; topic++) {
            store("t" + topic, 0);
            store("t" + topic, 0);
        }

        read(Integer.MAX_VALUE);

        assertThat(intervals.size()).isEqualTo(20_000);
        assertThat(sent).hasSize(20_200);
    }

    private long store(String topic, long millis) {
        ApplicationMessage message =
                new ApplicationMessage(topic, new byte[0], Qos.AT_LEAST_ONCE, false, millis, MessageProperties.NONE);
        unsettled.put(nextOffset, new StoredMessage(nextOffset, message, null));
        return nextOffset++;
    }

    private void read(int count) {
        for (int i = 0; i < count && unsettled.higherKey(readUpTo) != null; i++) {
            readUpTo = unsettled.higherKey(readUpTo);
            if (!intervals.hold(unsettled.get(readUpTo), INTERVAL)) {
                send(readUpTo);
            }
        }
    }

    private void send(long offset) {
        assertThat(unsettled.containsKey(offset)).isTrue();
        sent.add(unsettled.remove(offset));
    }

    private List<Long> offsetsSent(String topic) {
        return sent.stream()
                .filter(stored -> stored.message().topic().equals(topic))
                .map(StoredMessage::offset)
                .toList();
    }
}
