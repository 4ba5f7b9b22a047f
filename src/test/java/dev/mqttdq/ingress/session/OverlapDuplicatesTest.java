package dev.mqttdq.ingress.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.TopicFilters;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OverlapDuplicatesTest {

    private final OverlapDuplicates duplicates =
            new OverlapDuplicates(TopicFilters.of("a/east/#"), TopicFilters.of("a/#"));

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void followsRandomPhasesOfSingleAndDoubledMessages(int seed) {
        Random random = new Random(seed);
        int states = 2 + random.nextInt(4);
        for (int phase = 0; phase < 6; phase++) {
            int copies = 1 + phase % 2;
            int length = 2_000 + random.nextInt(3_000);
            int settledAfter = copies == 2 ? 1_500 : Math.min(phase, 1) * 400;
            for (int number = 0; number < length; number++) {
                String topic = random.nextInt(10) == 0 ? "a/west/x" : "a/east/x";
                byte[] state = Integer.toString(random.nextInt(states)).getBytes(UTF_8);
                IntStream.range(0, copies).forEach(any -> duplicates.received(topic, state));
                if (number >= settledAfter) {
                    assertThat(duplicates.areArriving())
                            .as("phase %d, message %d", phase, number)
                            .isEqualTo(copies == 2);
                }
            }
        }
    }
}
