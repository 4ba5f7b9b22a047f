package dev.mqttdq.bridge.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LossesTest {

    private final QueueCounters counters = new QueueCounters();
    private final Losses losses = new Losses(counters);

    @Test
    void areReportedForAWhileAfterTheLastLoss() {
        assertThat(at(0)).isNull();
        lose(DropReason.OVERFLOW, 30);
        assertThat(at(1)).isEqualTo(new Losing("overflow", 30));
        lose(DropReason.OVERFLOW, 10);
        assertThat(at(5)).isEqualTo(new Losing("overflow", 10));

        assertThat(at(9)).isNotNull();
        assertThat(at(10)).isNull();
    }

    @Test
    void resetAfterAQuietPeriod() {
        lose(DropReason.OVERFLOW, 1_000);
        assertThat(at(0)).isNotNull();

        lose(DropReason.CORRUPT, 7);

        assertThat(at(60)).satisfies(losing -> assertThat(losing.perMinute()).isEqualTo(7));
    }

    @Test
    void excludeIntentionalDrops() {
        lose(DropReason.EXPIRED, 3);
        lose(DropReason.DELETED, 3);
        lose(DropReason.DELETED, 3);

        assertThat(at(1)).isNull();
    }

    private void lose(DropReason reason, long count) {
        counters.settled(Settlement.dropped(reason), count);
    }

    private @Nullable Losing at(long minutes) {
        return losses.now(Duration.ofMinutes(minutes).toNanos());
    }
}
