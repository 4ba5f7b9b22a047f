package dev.mqttdq.store.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.Settlement;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingSettlementsTest {
    @Test
    void settlementsStayPendingUntilACheckpointCoversThem() {
        PendingSettlements pending = new PendingSettlements();
        pending.add(Settlement.PUBLISHED, 2, 2);
        PendingSettlements covered = pending.copy();
        pending.add(Settlement.PUBLISHED, 1, 1);
        QueueCounters counters = new QueueCounters();

        pending.recorded(covered, counters);

        assertThat(counters.publish()).isEqualTo(4);
        assertThat(List.of(pending.dispatched(), pending.buffered())).containsOnly(1L);
        assertThat(pending.isEmpty()).isFalse();

        pending.recorded(pending.copy(), counters);
        assertThat(counters.publish()).isEqualTo(6);
    }
}
