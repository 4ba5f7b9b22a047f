package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.testkit.PaceInputs;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DrainPaceTest {

    private static final long START_MILLIS = 1_800_000_000_000L;

    private long nowMillis = START_MILLIS;
    private long received;
    private long backlog;
    private long oldestMillis;

    /** A partition of any size, which only has a snapshot. */
    private final PartitionQueue partition = (PartitionQueue) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {PartitionQueue.class},
            (proxy, method, arguments) -> method.getName().equals("hashCode") ? 0 : snapshotOfBacklog());

    @ParameterizedTest
    @ValueSource(ints = {100, 1_000, 10_000})
    void theInputRateDoesNotDependOnHowOftenItIsSampled(int intervalMillis) {
        DrainPace pace = start();

        while (nowMillis < START_MILLIS + 300_000) {
            received += intervalMillis / 2;
            sample(pace, intervalMillis, false);
        }

        assertThat(pace.perSecond()).isCloseTo(1_000, within(1.0));
    }

    @Test
    void aBacklogThatItFindsIsSentAtTwiceItsArrivalRate() {
        backlog = 50_000;
        oldestMillis = nowMillis - 100_000;

        assertThat(start().perSecond()).isEqualTo(1_000);
    }

    @Test
    void theRateDoesNotFallDuringADrain() {
        backlog = 50_000;
        oldestMillis = nowMillis - 100_000;
        DrainPace pace = start();

        backlog = 1_000;
        sample(pace, 49_000, true);

        assertThat(pace.perSecond()).isEqualTo(1_000);
    }

    @Test
    void resentAndImportedMessagesBehindAYoungOneDoNotRaiseTheRate() {
        DrainPace pace = start();
        received = 1;
        oldestMillis = nowMillis;

        backlog = 1_000_000;
        sample(pace, 10_000, true);

        assertThat(pace.perSecond()).isEqualTo(200);
    }

    @Test
    void aBacklogFromTheFutureGetsTheLowestRate() {
        backlog = 50_000;
        oldestMillis = nowMillis + 100_000;

        assertThat(start().perSecond()).isEqualTo(200);
    }

    private DrainPace start() {
        return new DrainPace(
                List.of(partition),
                PaceInputs.receiving(() -> received),
                () -> Instant.ofEpochMilli(nowMillis),
                nanos());
    }

    private void sample(DrainPace pace, long afterMillis, boolean draining) {
        nowMillis += afterMillis;
        pace.sample(draining ? PaceFactor.Sending.PACED : PaceFactor.Sending.CAUGHT_UP, nanos());
    }

    private long nanos() {
        return (nowMillis - START_MILLIS) * 1_000_000;
    }

    private PartitionSnapshot snapshotOfBacklog() {
        return new PartitionSnapshot(backlog, 0, backlog, 0, 0, 0, 0, 0, 0, 0, 0, 0, oldestMillis, null, false);
    }
}
