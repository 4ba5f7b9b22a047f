package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static java.time.temporal.ChronoUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrendTest {

    private static final Instant NIGHT = Instant.parse("2026-01-15T03:00:00Z");

    private static final long GB = 1L << 30;
    private static final long BYTES_PER_SECOND = 250;
    private static final int SEGMENT_SECONDS = 8_400;
    private static final long CAPACITY = 8 * SEGMENT_SECONDS * BYTES_PER_SECOND;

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
        trend.sample(large(100, 100_000_000), 300_000_000, false, NIGHT);

        BridgeSnapshot outlook = trend.sample(large(200, 200_000_000), 200_000_000, false, NIGHT.plusSeconds(60));

        assertThat(outlook.outlook().fullAt()).isEqualTo(NIGHT.plusSeconds(60 + 120));
        assertThat(outlook.outlook().freeBytes()).isEqualTo(200_000_000);
        assertThat(outlook.outlook().fullCause()).isEqualTo("volume");
    }

    @Test
    void aProgramThatKeepsWritingBringsTheFullVolumeCloser() {
        Instant fullAt = null;
        for (int minute = 0; minute <= 5; minute++) {
            fullAt = fullAt(minute * 60, minute * 6_000L, GB, 7_000_000 - minute * 1_000_000L);
        }

        assertThat(fullAt).isCloseTo(NIGHT.plusSeconds(7 * 60), within(1, SECONDS));
    }

    /** The file is written between two samples, or across one. */
    @ParameterizedTest
    @CsvSource({"5, 1", "5, 2", "60, 1", "60, 2"})
    void oneWriteByAnotherProgramIsNoTrend(int interval, int steps) {
        for (int second = 0; second <= 900; second += interval) {
            long own = second * 300L;
            long written = Math.min(steps, Math.max(0, (second - 300) / interval));
            long free = 5 * GB - own - written * 20_000_000 / steps;

            // The volume lasts about 200 days, which is beyond the horizon.
            assertThat(fullAt(second, own, 100 * GB, free))
                    .as("at %d s", second)
                    .isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"0.07, true", "0.07, false", "0.3, true", "0.7, false", "1, true"})
    @Tag("slow")
    @Tag("ci")
    void theEstimateIsSteadyOnceTwoSegmentsWereCompressed(double ratio, boolean limitIsFirst) {
        int fullSecond = 0;
        while (sawtooth(fullSecond, ratio) < CAPACITY) {
            fullSecond++;
        }
        for (int second = 0; second < fullSecond; second += 60) {
            long bytes = sawtooth(second, ratio);
            Instant fullAt = limitIsFirst
                    ? fullAt(second, bytes, CAPACITY, 0)
                    : fullAt(second, bytes, 100 * GB, CAPACITY - bytes);
            if (second > 2 * SEGMENT_SECONDS + 60) {
                // The estimate cannot know where in its last segment the partition reaches the limit.
                long tolerance = SEGMENT_SECONDS + fullSecond / 20L;
                assertThat(fullAt)
                        .as("at %d s", second)
                        .isCloseTo(NIGHT.plusSeconds(fullSecond), within(tolerance, SECONDS));
            }
        }
    }

    @Test
    void theFirstCompressionDoesNotMoveTheEstimate() {
        Instant before = null;
        int second = 0;
        for (; second < SEGMENT_SECONDS; second += 60) {
            before = fullAt(second, sawtooth(second, 0.1), CAPACITY, 0);
        }

        assertThat(fullAt(second, sawtooth(second, 0.1), CAPACITY, 0))
                .isCloseTo(before, within(SEGMENT_SECONDS / 2, SECONDS));
    }

    @Test
    void theMinimumSizeOfNewFilesIsSoonForgotten() {
        Instant fullAt = null;
        for (int second = 0; second <= 600; second += 5) {
            long journal = Math.min(second, 60) * 8_000L;
            long shrunk = second == 20 ? 44_000 : second == 100 ? 4_000 : 0;
            fullAt = fullAt(second, journal + second * BYTES_PER_SECOND - shrunk, 480_000 + CAPACITY, 0);
        }

        assertThat(fullAt).isCloseTo(NIGHT.plusSeconds(CAPACITY / BYTES_PER_SECOND), within(1, SECONDS));
    }

    @Test
    void theEstimateComesCloserWhenSegmentsNoLongerShrink() {
        int change = 5 * SEGMENT_SECONDS;
        long bytes = 0;
        Instant fullAt = null;
        int second = 0;
        for (; bytes < CAPACITY; second += 60) {
            bytes = sawtooth(Math.min(second, change), 0.1) + Math.max(0, second - change) * BYTES_PER_SECOND;
            fullAt = fullAt(second, bytes, CAPACITY, 0);
        }

        assertThat(fullAt).isBefore(NIGHT.plusSeconds(second));
    }

    /** The files of a backlog whose sealed segments shrink to this ratio, with a journal that is emptied regularly. */
    private static long sawtooth(int second, double ratio) {
        int sealed = second / SEGMENT_SECONDS;
        long compressed = (long) (sealed * ratio * SEGMENT_SECONDS * BYTES_PER_SECOND);
        long journal = second % 600 * BYTES_PER_SECOND / 5;
        return compressed + second % SEGMENT_SECONDS * BYTES_PER_SECOND + journal;
    }

    /** One message arrives each second, during an outage. */
    private @Nullable Instant fullAt(int second, long bytes, long limit, long free) {
        BridgeSnapshot bridge = bridge("a")
                .counters(second, 0, 0, 0)
                .buffer(bufferRow(0, true, false, second, bytes, limit, 15_000, null))
                .disconnected("refused")
                .build();
        return trend.sample(bridge, free, false, NIGHT.plusSeconds(second))
                .outlook()
                .fullAt();
    }

    @Test
    void estimatesWhenTheBacklogIsDelivered() {
        sample(0, delivering(1_000, 0, 0));

        BridgeSnapshot outlook = sample(60, delivering(1_000, 100, 0));

        assertThat(outlook.outlook().drainedAt()).isEqualTo(NIGHT.plusSeconds(60 + 540));
        assertThat(outlook.outlook().fullAt()).isNull();
    }

    @Test
    void dropsAloneDrainNothing() {
        sample(0, delivering(1_000, 0, 0));

        assertThat(sample(60, delivering(1_000, 0, 100)).outlook().drainedAt()).isNull();
    }

    /** A reading a second. The journal takes a page for each until it has its size, and segments shrink to a tenth. */
    @ParameterizedTest
    @CsvSource({"0, 16", "0, 64", "40000, 16", "0, 1024"})
    @Tag("slow")
    @Tag("ci")
    void theEstimateForASlowSourceIsAbsentOrWithinAFactorOfTwo(int restartSecond, long limitMegabytes) {
        long limit = limitMegabytes << 20;
        long segment = limit / 8;
        LongUnaryOperator files = second -> second * 130 / segment * segment / 10 + second * 130 % segment;
        long fullSecond = 0;
        while (files.applyAsLong(fullSecond) < limit) {
            fullSecond += 600;
        }
        int estimates = 0;

        for (int second = restartSecond;
                second < Math.min(500_000, fullSecond / 2);
                second += second < restartSecond + 600 ? 5 : 60) {
            long journal = Math.min(512 << 10, (second - restartSecond) * 4096L);
            Instant fullAt = fullAt(second, files.applyAsLong(second) + journal, limit, 74 * GB);
            if (fullAt != null) {
                estimates++;
                double left =
                        Duration.between(NIGHT.plusSeconds(second), fullAt).toSeconds();
                assertThat(left / (fullSecond - second)).as("at %d s", second).isBetween(0.5, 2.0);
            }
        }

        assertThat(estimates > 0).isEqualTo(limitMegabytes == 16);
    }

    @Test
    void namesTheLimitUnlessItFollowsTheFreeSpace() {
        trend.sample(large(100, 100_000_000), 74 * GB, false, NIGHT);
        BridgeSnapshot later = large(200, 200_000_000);

        assertThat(trend.sample(later, 74 * GB, false, NIGHT.plusSeconds(60))
                        .outlook()
                        .fullCause())
                .isEqualTo("limit");
        assertThat(trend.sample(later, 74 * GB, true, NIGHT.plusSeconds(60))
                        .outlook()
                        .fullCause())
                .isEqualTo("volume");
    }

    private static BridgeSnapshot large(long messages, long bytes) {
        return bridge("a")
                .counters(messages, 0, 0, 0)
                .buffer(bufferRow(0, true, false, messages, bytes, GB, 15_000, null))
                .disconnected("refused")
                .build();
    }

    private static BridgeSnapshot delivering(long received, long published, long dropped) {
        return bridge("a")
                .counters(received, published + dropped, published, dropped)
                .buffer(bufferRow(0, true, false, received - published - dropped, 900, 1_000, 15_000, null))
                .connected(0, 0)
                .build();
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
        return trend.sample(bridge, 0, false, NIGHT.plusSeconds(seconds));
    }

    private static BridgeSnapshot waits(long messages, long bytes, boolean connected) {
        BridgeSnapshotBuilder bridge = bridge("a")
                .counters(messages, 0, 0, 0)
                .buffer(bufferRow(0, true, false, messages, bytes, 1_000, 15_000, null));
        return (connected ? bridge.connected(0, 0) : bridge.disconnected("refused")).build();
    }
}
