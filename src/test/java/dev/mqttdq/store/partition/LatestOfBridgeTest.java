package dev.mqttdq.store.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.PartitionSettings.Use;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.StoredMessage;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A partition of a bridge that keeps the newest message of each topic, from the start or from some time on. */
class LatestOfBridgeTest {

    private static final PartitionSettings LATEST = settings(Use.LATEST_OF_BRIDGE);
    private static final PartitionSettings ALL = settings(Use.BRIDGE);

    @TempDir
    Path directory;

    private static PartitionSettings settings(Use use) {
        return new PartitionSettings(1 << 20, 1 << 30, false, use, QueueLimits.NONE);
    }

    @Test
    void keepsTheNewestOfEachTopic() {
        try (QueueFixture queue = QueueFixture.open(directory, LATEST)) {
            append(queue, "a 1", "b 1", "a 2", "a 3");

            assertThat(texts(queue.takeAll())).containsExactly("b 1", "a 3");
            assertThat(queue.counters.drop(DropReason.REPLACED)).isEqualTo(2);
        }
    }

    @Test
    void indexesTheBacklogWhenItsSettingsChange() {
        try (QueueFixture queue = QueueFixture.open(directory, ALL)) {
            append(queue, "a 1", "a 2", "b 1", "c 1", "b 2");
            List<StoredMessage> underWay = queue.take(1);

            queue.queue.reconfigure(LATEST);
            append(queue, "c 2");

            assertThat(texts(underWay)).containsExactly("a 1");
            assertThat(texts(queue.takeAll())).containsExactly("a 2", "b 2", "c 2");
            queue.queue.reconfigure(ALL);
            append(queue, "d 1", "d 2");
            assertThat(texts(queue.takeAll())).containsExactly("d 1", "d 2");
        }
    }

    @Test
    void reindexesTopicsAfterARestart() {
        try (QueueFixture queue = QueueFixture.open(directory, ALL)) {
            append(queue, "a 1", "a 2", "b 1");
        }
        try (QueueFixture queue = QueueFixture.open(directory, LATEST)) {
            append(queue, "b 2");

            assertThat(texts(queue.takeAll())).containsExactly("a 2", "b 2");
            assertThat(queue.counters.enqueue() - queue.counters.dequeue()).isEqualTo(2);
        }
    }

    /** @param payloads beginning with the topic */
    private static void append(QueueFixture queue, String... payloads) {
        for (String payload : payloads) {
            queue.append(new ApplicationMessage(
                    payload.substring(0, 1),
                    payload.getBytes(UTF_8),
                    Qos.AT_LEAST_ONCE,
                    false,
                    1_700_000_000_000L,
                    MessageProperties.NONE));
        }
    }

    private static List<String> texts(List<StoredMessage> batch) {
        return batch.stream().map(QueueFixture::text).toList();
    }

    @Test
    void aRestoredCopyReplacesNothingAndIsDroppedIfItIsOutdated() {
        try (QueueFixture queue = QueueFixture.open(directory, LATEST)) {
            queue.queue.dropOutdated(message -> QueueFixture.text(message).equals("outdated"));
            queue.append("newer");
            queue.appendKeyed(new Origin.Restored("").key(), "outdated");
            queue.appendKeyed(new Origin.Restored("").key(), "copy");

            assertThat(texts(queue.take(2))).containsExactly("newer", "copy");
            assertThat(queue.settledSnapshot().messages()).isEqualTo(2);
            assertThat(queue.counters.drop(DropReason.REPLACED)).isOne();
        }
    }

    @Test
    void aReplayedMessageNeitherReplacesNorIsReplaced() {
        try (QueueFixture queue = QueueFixture.open(directory, LATEST)) {
            queue.append("newer");
            queue.appendKeyed(new Origin.Replayed(1).key(), "first");
            queue.appendKeyed(new Origin.Replayed(2).key(), "second");

            assertThat(texts(queue.takeAll())).containsExactly("newer", "first", "second");
        }
    }

    @Test
    void aResentDeadLetterReplacesOnlyOlderResentOnes() {
        PartitionSettings latest =
                new PartitionSettings(1 << 20, 1 << 30, true, PartitionSettings.Use.LATEST_OF_BRIDGE, QueueLimits.NONE);
        try (QueueFixture queue = QueueFixture.open(directory, latest)) {
            queue.append("newer");
            queue.appendKeyed(Origin.Resent.KEY, "stale");
            List<StoredMessage> due = queue.takeAll();
            assertThat(due).extracting(QueueFixture::text).containsExactly("newer");

            queue.publish(due);
            queue.appendKeyed(Origin.Resent.KEY, "first");
            queue.appendKeyed(Origin.Resent.KEY, "second");
            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("second");
        }
    }
}
