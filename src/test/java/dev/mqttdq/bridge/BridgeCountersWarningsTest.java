package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.complete.DeliveryClaim;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.store.disk.file.DiskCatalog;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BridgeCountersWarningsTest {

    private BridgeCounters counters;

    @BeforeEach
    void create(@TempDir Path directory) {
        DeliveryClaim claim =
                new DeliveryClaim("b", new DiskCatalog(directory), InstantSource.system(), () -> 0, Runnable::run);
        counters = new BridgeCounters(
                "b", new SimpleMeterRegistry(), () -> 0, HoldLimits.of(MemoryBudget.OF_PROCESS), claim);
    }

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
