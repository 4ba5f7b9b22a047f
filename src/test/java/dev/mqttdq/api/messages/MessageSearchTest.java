package dev.mqttdq.api.messages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.api.messages.MessageQuery.Period;
import dev.mqttdq.api.messages.MessageSearch.Filter;
import dev.mqttdq.api.messages.MessageSearch.Match;
import dev.mqttdq.api.messages.MessageSearch.Source;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.testkit.MemoryQueue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageSearchTest {

    private static final Filter ALL = new Filter(new TopicFilter("#"), Period.ALWAYS, "");

    @Test
    void pagesHaveEveryMatchOnceAndOldestFirst() {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            List<MemoryQueue> queues = Stream.generate(MemoryQueue::new)
                    .limit(1 + random.nextInt(4))
                    .toList();
            Period period = new Period(random.nextInt(1_000), 1_000 + random.nextInt(1_500));
            int rarity = 1 + random.nextInt(200);
            List<Long> expected = new ArrayList<>();
            for (long time = 1; time < 2_000; time++) {
                boolean wanted = random.nextInt(rarity) == 0;
                queues.get(random.nextInt(queues.size())).append(message(time, wanted ? "21 °C" : "21 C"));
                if (wanted && period.contains(time)) {
                    expected.add(time);
                }
            }
            List<Source> sources = IntStream.range(0, queues.size())
                    .mapToObj(index -> source(index == 1 ? MessageState.DEAD : MessageState.WAITING, queues.get(index)))
                    .toList();

            List<Long> found = new ArrayList<>();
            String cursor = null;
            do {
                MessageSearch page =
                        new MessageSearch(sources, new Filter(new TopicFilter("a/+"), period, "°"), cursor);
                page.next(1 + random.nextInt(100), 1 + random.nextInt(3_000))
                        .forEach(match -> found.add(match.arrivalMillis()));
                cursor = page.cursor();
            } while (cursor != null);

            assertThat(found).as("seed %d", seed).isEqualTo(expected);
        }
    }

    @Test
    void findsAMessageThatChangesItsStateDuringTheSearch() {
        MemoryQueue waiting = new MemoryQueue();
        MemoryQueue dead = new MemoryQueue();
        LongStream.range(0, 600).forEach(time -> waiting.append(message(time, "")));
        MessageSearch search = new MessageSearch(
                List.of(source(MessageState.WAITING, waiting), source(MessageState.DEAD, dead)), ALL, null);
        assertThat(search.next(10, Long.MAX_VALUE)).hasSize(10);

        dead.append(message(599, ""));
        assertThat(waiting.delete(List.of(599L))).isCompletedWithValue(1);

        assertThat(search.next(1_000, Long.MAX_VALUE))
                .extracting(Match::arrivalMillis)
                .hasSize(590)
                .contains(599L);
    }

    @Test
    void returnsLargeMessagesAFewAtATime() {
        MemoryQueue queue = new MemoryQueue();
        LongStream.range(0, 3).forEach(time -> queue.append(message(time, "x".repeat(3 << 20))));
        MessageSearch search = new MessageSearch(List.of(source(MessageState.WAITING, queue)), ALL, null);

        assertThat(search.next(100, Long.MAX_VALUE)).hasSize(2);
        assertThat(search.next(100, Long.MAX_VALUE)).hasSize(1);
        assertThat(search.cursor()).isNull();
    }

    private static Source source(MessageState state, MemoryQueue queue) {
        return new Source(state, 0, queue, 0, Long.MAX_VALUE);
    }

    private static ApplicationMessage message(long time, String payload) {
        return new ApplicationMessage(
                "a/b",
                payload.getBytes(StandardCharsets.UTF_8),
                Qos.AT_LEAST_ONCE,
                false,
                time,
                MessageProperties.NONE);
    }
}
