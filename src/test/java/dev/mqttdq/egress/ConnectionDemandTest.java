package dev.mqttdq.egress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.flow.Bottleneck;
import org.junit.jupiter.api.Test;

class ConnectionDemandTest {

    private static final int NEVER = -1;

    private final ConnectionDemand demand = new ConnectionDemand(true);

    @Test
    void hasItsOwnConnectionFromABacklogUntilAQuietMinute() {
        assertThat(demand.beginAttempt(false)).isTrue();
        assertThat(samplesUntilChange(Bottleneck.NONE)).isEqualTo(NEVER);
        assertThat(samplesUntilChange(Bottleneck.RATE_LIMIT)).isEqualTo(NEVER);
        assertThat(samplesUntilChange(Bottleneck.RECEIVE_MAXIMUM)).isEqualTo(3);
        assertThat(demand.beginAttempt(false)).isFalse();
        assertThat(samplesUntilChange(Bottleneck.LINK)).isEqualTo(NEVER);
        assertThat(samplesUntilChange(Bottleneck.NONE)).isEqualTo(60);
        assertThat(demand.beginAttempt(false)).isTrue();
    }

    @Test
    void sharesAgainAndBacksOffIfTheRemoteRefusesAnotherConnection() {
        demand.beginAttempt(false);
        samplesUntilChange(Bottleneck.LINK);
        demand.beginAttempt(false);
        demand.connectFailed();

        assertThat(demand.beginAttempt(false)).isTrue();
        demand.connected();
        assertThat(samplesUntilChange(Bottleneck.LINK)).isEqualTo(12);
    }

    @Test
    void isolationNeedsNoBacklog() {
        assertThat(demand.beginAttempt(true)).isFalse();
        assertThat(demand.sample(Bottleneck.NONE, true)).isFalse();
    }

    private int samplesUntilChange(Bottleneck bottleneck) {
        for (int samples = 1; samples <= 1_000; samples++) {
            if (demand.sample(bottleneck, false)) {
                return samples;
            }
        }
        return NEVER;
    }
}
