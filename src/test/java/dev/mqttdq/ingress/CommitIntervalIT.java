package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CommitIntervalIT {

    private static final int BURST = 120;

    /**
     * A stall lets the broker's queue overflow. The interval outlasts the test, so only early commits store anything.
     */
    @Test
    void aSourceWithALowInFlightLimitIsNotStalledInTheFirstInterval() {
        MemoryQueue queue = new MemoryQueue();
        try (Mosquitto broker = Mosquitto.builder().maxInflight(10).build()) {
            broker.start();
            try (Publisher publisher = Publisher.to(broker);
                    LocalSide side = LocalSide.at(broker.port())
                            .version(ProtocolVersion.V4)
                            .start(queue)) {
                side.awaitSubscribed().commitEvery(Duration.ofHours(1));
                for (int round = 1; round <= 3; round++) {
                    int published = round * BURST;
                    publisher.publishEach(BURST, 1, "t");
                    assertThat(publisher.awaitAcknowledged()).isZero();

                    await().atMost(Duration.ofSeconds(30))
                            .untilAsserted(() -> assertThat(queue.texts()).hasSize(published));
                }
                assertThat(queue.texts()).doesNotHaveDuplicates();
            }
        }
    }
}
