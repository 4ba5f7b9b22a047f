package dev.mqttdq.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProbeDropsTest {

    private final ProbeDrops drops = new ProbeDrops();

    @Test
    void eachSessionLeavesOutTheDropsOfAProbeOnce() {
        drops.add(5_000);
        drops.add(-1_000);

        assertThat(drops.unexplained("bridge", 3_000)).isZero();
        assertThat(drops.unexplained("bridge", 1_007)).isEqualTo(7);
        assertThat(drops.unexplained("bridge", 5)).isEqualTo(5);
        assertThat(drops.unexplained("queue", 4_000)).isZero();
    }

    @Test
    void aRealDropDuringAProbeIsReportedAfterIt() {
        drops.add(5_000);
        assertThat(drops.unexplained("bridge", 20)).isZero();

        drops.add(-5_000);

        assertThat(drops.unexplained("bridge", 0)).isEqualTo(20);
    }

    @Test
    void aRestartedBrokerHasNoDropsOfAnEarlierProbe() {
        drops.add(5_000);
        drops.restart("bridge");

        assertThat(drops.unexplained("bridge", 20)).isEqualTo(20);
    }
}
