package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WindowSaturationTest {

    @ParameterizedTest
    @CsvSource({"50,1000,50", "50,500,0", "2,5000,0", "1024,5000,0"})
    void needsASmallCeilingThatHoldsForALongBurst(int window, int messages, int expected) {
        WindowSaturation saturation = new WindowSaturation();
        assertThat(IntStream.range(0, messages)
                        .map(i -> saturation.received(1, 1 + i % window))
                        .max())
                .hasValue(expected);
    }
}
