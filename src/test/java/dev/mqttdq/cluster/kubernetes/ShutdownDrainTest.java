package dev.mqttdq.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.lifecycle.ScaleDown;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ShutdownDrainTest {

    @Test
    void aSlowKubernetesApiLeavesTheTimeForTheReport() {
        AtomicLong nanos = new AtomicLong();
        AtomicInteger polls = new AtomicInteger();
        Membership slow = () -> {
            nanos.addAndGet(Duration.ofSeconds(10).toNanos());
            return Membership.Outlook.leaves("scaled down");
        };
        try (ScaleDown scaleDown = new ScaleDown(List.of(), nanos::get)) {
            new ShutdownDrain(slow, scaleDown, Duration.ofSeconds(5), nanos::get).runIfLeaving(() -> {
                nanos.addAndGet(Duration.ofSeconds(5).toNanos());
                polls.incrementAndGet();
                return false;
            });
        }

        assertThat(polls)
                .as("polls of 5 s in the drain's 5 s and the report's 10 s")
                .hasValue(3);
    }
}
