package dev.mqttdq.bridge.complete;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.PartitionSnapshot;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WatermarksTest {

    private static final class Partition {
        final Deque<Long> storedAt = new ArrayDeque<>();
        long end;

        void store(long millis) {
            storedAt.add(millis);
            end++;
        }

        PartitionSnapshot snapshot() {
            return new PartitionSnapshot(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, end - storedAt.size(), end, 0, null, false);
        }
    }

    private final Watermarks marks = new Watermarks();
    private final List<Partition> partitions =
            Stream.generate(Partition::new).limit(3).toList();

    private List<PartitionSnapshot> snapshots() {
        return partitions.stream().map(Partition::snapshot).toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void noWatermarkPassesAQueuedMessage(long seed) {
        Random random = new Random(seed);
        boolean outage = false;
        long passed = Watermarks.NONE;
        for (long now = 0; now < 20_000; now++) {
            outage ^= random.nextInt(1_000) == 0;
            marks.add(now, snapshots());
            partitions.get(random.nextInt(3)).store(now);
            for (int i = 0; i < 3 && !outage; i++) {
                partitions.get(random.nextInt(3)).storedAt.poll();
            }

            passed = Math.max(passed, marks.takePassed(snapshots()));

            long oldest = partitions.stream()
                    .flatMap(partition -> Stream.ofNullable(partition.storedAt.peek()))
                    .reduce(now + 1, Math::min);
            assertThat(passed).isLessThanOrEqualTo(oldest);
            assertThat(marks.size()).isLessThanOrEqualTo(Watermarks.MAX_MARKS);
        }
        assertThat(passed).isPositive();
    }

    @Test
    void theDrainOfALongOutageAdvancesInEvenSteps() {
        Partition partition = partitions.get(0);
        long length = 100_000;
        for (long now = 0; now < length; now++) {
            marks.add(now, snapshots());
            partition.store(now);
        }

        long passed = 0;
        while (!partition.storedAt.isEmpty()) {
            long delivered = partition.storedAt.remove();
            passed = Math.max(passed, marks.takePassed(snapshots()));
            assertThat(delivered - passed).isLessThan(length / 50);
        }
    }
}
