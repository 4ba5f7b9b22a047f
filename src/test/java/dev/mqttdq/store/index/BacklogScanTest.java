package dev.mqttdq.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.engine.SettledOffsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

class BacklogScanTest {

    private static final Overtaking RARE = new Overtaking(true, false, false);

    private final SettledOffsets settled = new SettledOffsets(0);
    private final List<String> topics = new ArrayList<>();
    private long nowMillis = 1_000_000;
    private BacklogScan scan = scanWithBudget(4 << 20);

    @Test
    void aTopicWithFewMessagesGoesFirstWithAllOfThem() {
        store("alarm", 1);
        store("reading", 101);
        store("alarm", 1);

        configure(RARE, Long.MAX_VALUE);

        assertThat(sendAhead()).containsExactly(0L, 102L);
    }

    @Test
    void topicsWithIdsKeepTheirOrder() {
        IntStream.range(0, 1_001).forEach(id -> store("request/" + id, 1));
        configure(RARE, Long.MAX_VALUE);

        store("request/new", 1);

        assertThat(sendAhead()).isEmpty();
    }

    @Test
    void anAlarmIsFoundAmongThousandsOfSensorsWithLittleMemory() {
        scan = scanWithBudget(600 << 10);
        store("alarm", 1);
        for (int round = 0; round < 120; round++) {
            IntStream.range(0, 3_000).forEach(sensor -> store("sensor/" + sensor, 1));
        }

        configure(RARE, Long.MAX_VALUE);

        assertThat(sendAhead()).containsExactly(0L);
    }

    @Test
    void aNewBusyTopicLeavesRoomForAnAlarmThatRepeatsForHours() {
        store("reading", 500);
        configure(RARE, Long.MAX_VALUE);
        int alarms = 0;

        for (int minute = 0; minute < 600; minute++) {
            nowMillis += 60_000;
            store("new/busy", 60);
            store("alarm", 1);
            alarms += (int) sendAhead().stream()
                    .filter(offset -> topics.get(offset.intValue()).equals("alarm"))
                    .count();
        }

        assertThat(alarms).isEqualTo(600);
    }

    @Test
    void sparkplugNeverGoesFirst() {
        store("reading", 500);
        configure(new Overtaking(true, true, false), Long.MAX_VALUE);

        store("spBv1.0/plant/NDEATH/edge", 1);

        assertThat(sendAhead()).isEmpty();
    }

    @Test
    void theRequiredRateIsThatOfTheMostUrgentMessage() {
        configure(Overtaking.NONE, 60_000);
        store("burst", 6_000);
        nowMillis += 48_000;
        store("later", 100);

        assertThat(scan.expiry(6_100).requiredRate()).isEqualTo(500);
    }

    @Test
    void expiredMessagesRequireNoRate() {
        configure(Overtaking.NONE, 60_000);
        store("expired", 100_000);
        nowMillis += 100_000;
        store("valid", 600);

        assertThat(scan.expiry(100_600).requiredRate()).isEqualTo(10);
    }

    @RepeatedTest(20)
    void noMessageGoesAheadOfAnEarlierOneOfItsTopic(RepetitionInfo seed) {
        Random random = new Random(seed.getCurrentRepetition());
        scan = scanWithBudget(random.nextBoolean() ? 4 << 20 : 8 << 10);
        int wentAhead = 0;
        for (int step = 0; step < 400; step++) {
            nowMillis += random.nextInt(5_000);
            switch (random.nextInt(8)) {
                case 0 -> configure(random.nextInt(4) == 0 ? Overtaking.NONE : RARE, Long.MAX_VALUE);
                case 1 ->
                    IntStream.range(0, random.nextInt(40))
                            .filter(any -> settled.low() < topics.size())
                            .forEach(any -> settle(settled.low()));
                case 2, 3 -> wentAhead += sendAhead().size();
                default ->
                    store("t/" + random.nextInt(1 + random.nextInt(30)), 1 + random.nextInt(1 + random.nextInt(40)));
            }
        }
        assertThat(wentAhead).isPositive();
    }

    private BacklogScan scanWithBudget(long bytes) {
        return new BacklogScan(settled, () -> Instant.ofEpochMilli(nowMillis), new IndexBudget(bytes));
    }

    private void configure(Overtaking overtaking, long maxAgeMillis) {
        scan.configure(overtaking, maxAgeMillis);
        scan.read(List.of(), topics.size());
    }

    private void store(String topic, int count) {
        ApplicationMessage message =
                new ApplicationMessage(topic, new byte[0], Qos.AT_LEAST_ONCE, false, nowMillis, MessageProperties.NONE);
        Append append = new Append(message, null, null);
        for (int i = 0; i < count; i++) {
            scan.stored(List.of(append), topics.size());
            topics.add(topic);
        }
    }

    /** Settles the messages that go ahead, and checks that each is the first of its topic. */
    private List<Long> sendAhead() {
        List<Long> sent = new ArrayList<>();
        for (long next = scan.nextAhead(any -> true); next < topics.size(); next = scan.nextAhead(any -> true)) {
            String topic = topics.get((int) next);
            assertThat(LongStream.range(settled.low(), next)
                            .noneMatch(
                                    earlier -> topics.get((int) earlier).equals(topic) && !settled.contains(earlier)))
                    .as("offset %d is the first of %s", next, topic)
                    .isTrue();
            settle(next);
            sent.add(next);
        }
        return sent;
    }

    private void settle(long offset) {
        settled.add(offset, offset + 1);
        scan.settled(offset);
    }
}
