package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AckTimeoutTest {

    private static final long SECOND = 1_000_000_000L;

    private final AckTimeout timeout = new AckTimeout(Duration.ofSeconds(30));

    @Test
    void runsFromTheEndOfTheOldestMessagesTransfer() {
        assertThat(timeout.isOverdue("a", false, 0)).isFalse();
        assertThat(timeout.isOverdue("a", true, 70 * SECOND)).isFalse();
        assertThat(timeout.isOverdue("a", false, 99 * SECOND)).isFalse();
        assertThat(timeout.isOverdue("a", false, 100 * SECOND)).isTrue();
        assertThat(timeout.isOverdue("b", false, 101 * SECOND)).isFalse();
    }

    @Test
    void assumesASlowerLinkAfterALargeMessageTimedOut() {
        timeout.timedOut(100);
        assertThat(timeout.minBytesPerSecond()).isEqualTo(2_000);
        timeout.timedOut(600_000);
        timeout.acknowledged(100, 0);
        timeout.acknowledged(600_000, 500 * SECOND);
        assertThat(timeout.minBytesPerSecond()).isEqualTo(1_000);
        timeout.acknowledged(600_000, SECOND);
        assertThat(timeout.minBytesPerSecond()).isEqualTo(2_000);
    }
}
