package dev.mqttdq.simulation;

import java.util.stream.LongStream;

/**
 * The other half of the seeds. One JVM can run only one simulation at a time, because MVStore finds its file system
 * statically.
 */
class EvenSeedsSimulationTest extends SimulationTest {

    @Override
    LongStream seeds() {
        return allSeeds().filter(seed -> seed % 2 == 0);
    }
}
