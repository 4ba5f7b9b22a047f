package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TrendTest {

    private static final Instant NIGHT = Instant.parse("2026-01-15T03:00:00Z");

    private final Trend trend = new Trend();

    @Test
    void reportsWhenTheStatusLastChanged() {
        sample(0, waits(0, 0, true));
        sample(60, waits(100, 10, false));

        assertThat(sample(90, waits(200, 20, false)).outlook().since()).isEqualTo(NIGHT.plusSeconds(60));
        assertThat(sample(99, waits(200, 20, true)).outlook().since()).isEqualTo(NIGHT.plusSeconds(99));
    }

    @Test
    void estimatesWhenTheFullestPartitionReachesItsLimit() {
        sample(0, waits(100, 100, false));

        // 100 of 1,000 bytes a minute, and 800 are left.
        assertThat(sample(60, waits(200, 200, false)).outlook().fullAt()).isEqualTo(NIGHT.plusSeconds(60 + 480));
    }

    @Test
    void estimatesWhenTheVolumeIsFullIfThatIsSooner() {
        trend.sample(waits(100, 100, false), 3_000, NIGHT);

        BridgeSnapshot outlook = trend.sample(waits(200, 200, false), 2_000, NIGHT.plusSeconds(60));

        assertThat(outlook.outlook().fullAt()).isEqualTo(NIGHT.plusSeconds(60 + 120));
        assertThat(outlook.outlook().freeBytes()).isEqualTo(2_000);
    }

    @Test
    void estimatesWhenTheBacklogIsDelivered() {
        sample(0, waits(1_000, 900, true));

        BridgeSnapshot outlook = sample(60, waits(900, 900, true));

        assertThat(outlook.outlook().drainedAt()).isEqualTo(NIGHT.plusSeconds(60 + 540));
        assertThat(outlook.outlook().fullAt()).isNull();
    }

    @Test
    void countersThatDisagreeYieldNoEstimate() {
        sample(0, waits(-5, 900, true));

        assertThat(sample(60, waits(-5, 900, true)).outlook().drainedAt()).isNull();
    }

    @Test
    void estimatesNothingFromOneSampleOrFromSamplesBeforeAnOutage() {
        assertThat(sample(0, waits(10, 0, true)).outlook().fullAt()).isNull();
        assertThat(sample(60, waits(900, 900, false)).outlook().fullAt()).isNull();
        assertThat(sample(65, waits(950, 950, false)).outlook().fullAt()).isNull();
    }

    private BridgeSnapshot sample(long seconds, BridgeSnapshot bridge) {
        return trend.sample(bridge, 0, NIGHT.plusSeconds(seconds));
    }

    private static BridgeSnapshot waits(long messages, long bytes, boolean connected) {
        BridgeSnapshotBuilder bridge = bridge("a")
                .counters(messages, 0, 0, 0)
                .buffer(bufferRow(0, true, false, messages, bytes, 1_000, 15_000, null));
        return (connected ? bridge.connected(0, 0) : bridge.disconnected("refused")).build();
    }
}
