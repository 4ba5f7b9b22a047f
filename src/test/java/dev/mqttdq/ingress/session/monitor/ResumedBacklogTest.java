package dev.mqttdq.ingress.session.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResumedBacklogTest {

    @ParameterizedTest
    @CsvSource({"900,0", "1000,1000", "1032,1000", "1500,0", "2048,2048", "5000,0"})
    void matchesABurstAgainstCommonLimitsOnceDespiteLiveTraffic(int burst, int limit) {
        for (long live : List.of(10L, 50L, 150L)) {
            ResumedBacklog backlog = new ResumedBacklog();
            backlog.disconnected(77);
            backlog.resumed(0);
            assertThat(IntStream.range(1, 100)
                            .map(second -> backlog.sample(
                                    77L + Math.min(burst, 500 * second) + live * second, second * 1_000_000_000L, true))
                            .sum())
                    .isEqualTo(limit);
        }
    }
}
