package dev.mqttdq.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.response.TopicCounts;
import dev.mqttdq.response.TopicCounts.Topic;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicCounterTest {

    private final TopicCounter counter = new TopicCounter(Instant.EPOCH);

    static ApplicationMessage message(String topic, int payloadBytes) {
        return new ApplicationMessage(
                topic, new byte[payloadBytes], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
    }

    @Test
    void countsFewTopicsExactlyAndRanksBothWays() {
        counter.accept(message("ä", 1_000));
        counter.accept(message("b", 1));
        counter.accept(message("b", 3));

        TopicCounts counts = counter.counts();

        assertThat(counts.heaviest(Topic::bytes, 1).topics()).containsExactly(new Topic("ä", 1, 1_002));
        assertThat(counts.plus(counts).heaviest(Topic::messages, 1))
                .isEqualTo(new TopicCounts(Instant.EPOCH, 6, 2_016, 0, 0, List.of(new Topic("b", 4, 12))));
    }

    @Test
    void boundsTheLengthOfTopics() {
        counter.accept(message("x" + "😀".repeat(10_000), 0));

        assertThat(counter.counts().topics()).containsExactly(new Topic("x" + "😀".repeat(127) + "…", 1, 40_001));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void staysWithinItsErrorForManyTopics(long seed) {
        Random random = new Random(seed);
        Map<String, long[]> truth = new HashMap<>();
        for (int i = 0; i < 60_000; i++) {
            // Skewed, with heavy topics that change over time, and a few large messages.
            String topic = "t/" + ((int) Math.pow(100_000, random.nextDouble()) + i / 20_000 * 7);
            int size = random.nextInt(500) == 0 ? random.nextInt(50_000) : random.nextInt(50);
            counter.accept(message(topic, size));
            long[] sums = truth.computeIfAbsent(topic, any -> new long[2]);
            sums[0]++;
            sums[1] += size + topic.length();
        }

        TopicCounts counts = counter.counts();

        assertThat(counts.topics()).hasSizeLessThanOrEqualTo(TopicCounter.CAPACITY);
        assertThat(counts.errorMessages()).isBetween(1L, counts.messages() / TopicCounter.KEPT);
        assertThat(counts.errorBytes()).isBetween(1L, counts.bytes() / TopicCounter.KEPT);
        Map<String, Topic> counted =
                counts.topics().stream().collect(Collectors.toMap(Topic::topic, Function.identity()));
        assertThat(truth.keySet()).allMatch(name -> {
            long[] sums = Objects.requireNonNull(truth.get(name));
            Topic topic = counted.getOrDefault(name, new Topic(name, 0, 0));
            return topic.messages() <= sums[0]
                    && sums[0] <= topic.messages() + counts.errorMessages()
                    && topic.bytes() <= sums[1]
                    && sums[1] <= topic.bytes() + counts.errorBytes();
        });
    }
}
