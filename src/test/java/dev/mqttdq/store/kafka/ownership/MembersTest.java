package dev.mqttdq.store.kafka.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembersTest {
    private long seconds;
    private final Members members =
            new Members("self", () -> Duration.ofSeconds(6), () -> TimeUnit.SECONDS.toNanos(seconds));

    private static Members.Heartbeat heartbeat(String instance, String digest, boolean left) {
        return new Members.Heartbeat(
                instance, instance, instance, 1, List.of(1), Map.of("bridge", digest), left, UnitTable.VERSION);
    }

    private void pass(int count) {
        for (int i = 0; i < count; i++) {
            seconds++;
            members.received(heartbeat("self", "new", false));
        }
    }

    private boolean agreed() {
        return members.agreeOn("bridge", "new");
    }

    @Test
    void agreementNeedsAFullTimeoutOfListeningAlsoAfterAnOutage() {
        for (int round = 0; round < 2; round++) {
            pass(6);
            assertThat(agreed()).isFalse();
            pass(1);
            assertThat(agreed()).isTrue();
            seconds += 7;
            assertThat(agreed()).isFalse();
        }
    }

    @Test
    void aSilentInstanceLosesItsSlotsBeforeItsVote() {
        pass(10);
        members.received(heartbeat("other", "old", false));
        assertThat(members.owner(1)).isNotNull();
        pass(7);
        assertThat(members.owner(1)).isNull();
        assertThat(agreed()).isFalse();
        pass(12);
        assertThat(agreed()).isTrue();
    }

    @Test
    void anInstanceThatLeftIsRemovedImmediately() {
        pass(10);
        members.received(heartbeat("other", "old", false));
        members.received(heartbeat("other", "old", true));
        assertThat(agreed()).isTrue();
        assertThat(members.peers()).isEmpty();
    }

    @Test
    void peersOutlastAnOutageButOwnersDoNot() {
        pass(1);
        members.received(heartbeat("other", "old", false));
        seconds += 600;
        assertThat(members.peers()).hasSize(1);
        assertThat(members.owner(1)).isNull();
        pass(10);
        assertThat(agreed()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void neverAgreesWhileADifferingInstanceWasHeardRecently(long seed) {
        Random random = new Random(seed);
        long heardAt = -100;
        int agreements = 0;
        for (int step = 0; step < 5_000; step++) {
            switch (random.nextInt(30)) {
                case 0 -> seconds += random.nextInt(20);
                case 1 -> {
                    members.received(heartbeat("other", "old", false));
                    heardAt = seconds;
                }
                default -> pass(1);
            }
            if (agreed()) {
                agreements++;
                assertThat(seconds - heardAt).isGreaterThan(18);
            }
        }
        assertThat(agreements).isPositive();
    }
}
