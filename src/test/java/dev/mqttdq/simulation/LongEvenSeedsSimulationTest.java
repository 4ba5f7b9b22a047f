package dev.mqttdq.simulation;

import org.junit.jupiter.api.Tag;

/** Enough even seeds to check the reach of the invariants. */
@Tag("slow")
@Tag("simulation")
class LongEvenSeedsSimulationTest extends EvenSeedsSimulationTest {

    @Override
    long seedCount() {
        return Math.max(300, super.seedCount());
    }
}
