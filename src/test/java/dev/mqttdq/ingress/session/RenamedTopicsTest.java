package dev.mqttdq.ingress.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.TopicFilter;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RenamedTopicsTest {

    @ParameterizedTest
    @CsvSource({
        "c/a/#, c/b/#, c/a/a//x, c/b/a//x",
        "c/a/#, c/b/#, c/a, c/b",
        "+/a/+, +/eu/b/+, a/a/x, a/eu/b/x",
        "c/a, c/b, c/x, c/x"
    })
    void replacesOnlyTheName(String former, String current, String topic, String renamed) {
        assertThat(new RenamedTopics(Map.of(new TopicFilter(former), new TopicFilter(current))).rename(topic))
                .isEqualTo(renamed);
    }
}
