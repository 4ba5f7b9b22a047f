package dev.mqttdq.simulation;

import org.junit.jupiter.api.Tag;

/** Enough odd seeds to check the reach of the invariants. */
@Tag("slow")
@Tag("simulation")
class LongSimulationTest extends SimulationTest {

    @Override
    long seedCount() {
        return Math.max(300, super.seedCount());
    }
}
