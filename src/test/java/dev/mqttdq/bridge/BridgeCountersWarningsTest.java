package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class BridgeCountersWarningsTest {

    private final BridgeCounters counters =
            new BridgeCounters("b", new SimpleMeterRegistry(), () -> 0, HoldLimits.of(MemoryBudget.OF_PROCESS));

    @Test
    void anErrorOnALoopIsTheStatusUntilTheBridgeIsRebuilt() {
        counters.taskFailed(new OutOfMemoryError());

        BridgeSnapshot bridge = BridgeSnapshotBuilder.bridge("b")
                .warning(counters.source().warnings().get(0))
                .build();

        assertThat(bridge.status()).isEqualTo(BridgeStatus.ERROR);
        assertThat(bridge.statusReason())
                .isEqualTo("An internal error may have stopped the bridge: java.lang.OutOfMemoryError");
        assertThat(bridge.advice()).startsWith("Restart the service");
        counters.clearOwnWarnings();
        assertThat(counters.source().warnings()).isEmpty();
    }
}
