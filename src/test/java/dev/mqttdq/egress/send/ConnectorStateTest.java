package dev.mqttdq.egress.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ConnectorStateTest {

    @ParameterizedTest
    @CsvSource({
        "STOPPED, STOPPED CONNECTING",
        "CONNECTING, STOPPED GATED RESUMING ROTATING",
        "GATED, STOPPED CONNECTING PUBLISHING ROTATING",
        "PUBLISHING, STOPPED CONNECTING ROTATING",
        "RESUMING, STOPPED CONNECTING ROTATING",
        "ROTATING, STOPPED CONNECTING"
    })
    void allowsOnlyTheseTransitions(ConnectorState from, String legal) {
        for (ConnectorState to : ConnectorState.values()) {
            if (List.of(legal.split(" ")).contains(to.name())) {
                assertThat(from.transitionTo(to)).isEqualTo(to);
            } else {
                assertThatIllegalStateException()
                        .isThrownBy(() -> from.transitionTo(to))
                        .withMessage("a connector cannot go from %s to %s", from, to);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"STOPPED", "ROTATING"})
    void aDisconnectCancelsNeitherAStopNorARotation(ConnectorState state) {
        assertThat(state.endsWithConnection()).isFalse();
        assertThat(state.isPublishing()).isFalse();
    }
}
