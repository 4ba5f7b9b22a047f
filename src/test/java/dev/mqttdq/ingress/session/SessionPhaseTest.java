package dev.mqttdq.ingress.session;

import static dev.mqttdq.ingress.session.SessionPhase.ACTIVE;
import static dev.mqttdq.ingress.session.SessionPhase.DRAINING;
import static dev.mqttdq.ingress.session.SessionPhase.ENDED;
import static dev.mqttdq.ingress.session.SessionPhase.ENDING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.mqttdq.ingress.session.IngressState.Presence;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SessionPhaseTest {

    private static final Map<SessionPhase, Set<SessionPhase>> LEGAL = Map.of(
            ACTIVE, Set.of(DRAINING),
            DRAINING, Set.of(ACTIVE, ENDING),
            ENDING, Set.of(ACTIVE, ENDED),
            ENDED, Set.of(ACTIVE));

    @ParameterizedTest
    @EnumSource
    void aSessionEndsOnlyAfterItsDrainAndCanAlwaysReturn(SessionPhase from) {
        for (SessionPhase to : SessionPhase.values()) {
            if (LEGAL.getOrDefault(from, Set.of()).contains(to)) {
                assertThat(from.transitionTo(to)).isEqualTo(to);
            } else {
                assertThatIllegalStateException()
                        .isThrownBy(() -> from.transitionTo(to))
                        .withMessageContaining(from + " to " + to);
            }
        }
    }

    @Test
    void aSessionHasLeftOnlyWhenTheBrokerHasDiscardedIt() {
        assertThat(SessionPhase.values())
                .extracting(SessionPhase::presence)
                .containsExactly(Presence.STAYING, Presence.LEAVING, Presence.LEAVING, Presence.LEFT);
    }
}
