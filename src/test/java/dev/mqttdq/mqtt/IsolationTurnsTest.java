package dev.mqttdq.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class IsolationTurnsTest {

    private final IsolationTurns turns = new IsolationTurns();

    private boolean take(String user, int second) {
        return turns.tryTake(user, Duration.ofSeconds(second).toNanos());
    }

    @Test
    void aLongSearchYieldsToTheNextUserAndGetsAnotherTurn() {
        for (int second = 0; second < 90; second++) {
            assertThat(take("a", second)).isEqualTo(second / 30 != 1);
            assertThat(take("b", second)).isEqualTo(second / 30 == 1);
        }
    }

    @Test
    void aUserThatLeavesOrStopsRequestingBlocksNoOther() {
        assertThat(take("finishes", 0)).isTrue();
        assertThat(take("stopped", 0)).isFalse();
        turns.leave("finishes", 0);

        assertThat(take("waiting", 1)).isFalse();
        assertThat(take("waiting", 30)).isTrue();
        assertThat(take("waiting", 60)).isTrue();
    }
}
