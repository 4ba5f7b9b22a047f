package dev.mqttdq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class RepeatTest {

    @Test
    void mergesEachFigureIntoItsMedianAndRange() {
        assertThat(Repeat.merge(List.of(
                        List.of("| QoS 1 | 9,500 | [0.80, 4] |"),
                        List.of("| QoS 1 | 21,000 | [0.75, 4] |"),
                        List.of("| QoS 1 | 10,200 | [NaN, 4] |"))))
                .containsExactly("| QoS 1 | 10,200 (9,500–21,000) | [0.80 (0.75–NaN), 4] |");
    }

    @Test
    void refusesTablesOfDifferentShapes() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Repeat.merge(List.of(List.of("| Live | 1 |"), List.of("| Live | 1 | 2 |"))))
                .withMessageContaining("different tables");
    }
}
