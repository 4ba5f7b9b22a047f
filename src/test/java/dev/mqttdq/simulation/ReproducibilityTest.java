package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("simulation")
class ReproducibilityTest {

    private static final int SEEDS = 8;

    @Test
    void aSeedReproducesItsRun() {
        SimulatedDisk.assumeSupported();
        Set<Simulation.Result> results = new HashSet<>();
        try (Simulator simulator = new Simulator()) {
            for (long seed = 1; seed <= SEEDS; seed++) {
                Simulation.Result first = simulator.run(seed);
                assertThat(simulator.run(seed)).as("seed %d", seed).isEqualTo(first);
                results.add(first);
            }
        }
        assertThat(results).hasSize(SEEDS);
    }
}
