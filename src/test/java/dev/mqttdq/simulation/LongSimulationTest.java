package dev.mqttdq.simulation;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** Enough odd seeds to check the reach of the invariants. */
@Tag("slow")
@Tag("simulation")
class LongSimulationTest extends SimulationTest {

    @Override
    long seedCount() {
        return Math.max(300, super.seedCount());
    }

    /** No odd seed is sure to reach a late acknowledgement. */
    @Override
    LongStream seeds() {
        return LongStream.concat(super.seeds(), LongStream.of(ACKNOWLEDGED_AFTER_RECONNECT));
    }
}
