package dev.mqttdq.store.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.disk.log.DiskLogStore;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyBudgetTest {

    private static final PartitionSettings LAST_VALUE = PartitionSettings.ofQueue(true, false, QueueLimits.NONE);

    @TempDir
    Path directory;

    private final PartitionQueues queues = new PartitionQueues(
            new DiskLogStore(InstantSource.system()),
            InstantSource.system(),
            System::nanoTime,
            StoreThreads::new,
            Runnable::run,
            new PartitionQueues.Limits(2, Integer.MAX_VALUE));

    @Test
    void oldValuesExpireOnlyWhileTheIndexIsFull() {
        long any = Long.MAX_VALUE;
        QueueLimits limits = new QueueLimits(any, any, any, null, any, any, 0, false);
        try (QueueFixture queue =
                QueueFixture.open(directory, PartitionSettings.ofQueue(true, false, limits), queues)) {
            queue.appendKeyed("a", "a1");
            queue.appendKeyed("b", "b1");
            assertThat(queue.settledSnapshot().messages()).isEqualTo(2);

            queue.appendKeyed("c", "c1");

            await().until(() -> queue.counters.drop(DropReason.TOO_OLD) >= 2);
        }
    }

    @Test
    void keysBeyondTheBudgetKeepAllValuesInOrderAndAreReportedUntilTheyAreDelivered() {
        try (QueueFixture queue = QueueFixture.open(directory, LAST_VALUE, queues)) {
            for (String value : List.of("a1", "b1", "c1", "a2", "c2")) {
                queue.appendKeyed(value.substring(0, 1), value);
            }
            assertThat(queue.settledSnapshot().problem()).contains("key index is full");
            assertThat(queue.settledSnapshot().broken()).isFalse();
            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("b1", "c1", "a2", "c2");
        }
        try (QueueFixture queue = QueueFixture.open(directory, LAST_VALUE, queues)) {
            // The closed partition has returned its budget, which now goes to b and c.
            List<StoredMessage> all = queue.takeAll();
            assertThat(all).extracting(QueueFixture::text).containsExactly("b1", "a2", "c2");
            queue.publish(all);

            queue.appendKeyed("d", "d1");
            queue.appendKeyed("d", "d2");
            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("d2");
            assertThat(queue.settledSnapshot().problem()).isNull();
        }
    }
}
