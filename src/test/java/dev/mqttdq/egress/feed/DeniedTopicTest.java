package dev.mqttdq.egress.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A feed on a real partition, with a remote that rejects some topics for a long time. The test is the connector. */
@Tag("slow")
@Tag("ci")
class DeniedTopicTest {

    private static final int BATCH = 2_000;

    private final SerialLoop loop = new SerialLoop("feed", System::nanoTime);
    private final BridgeSettings settings = BridgeSettingsBuilder.to(1).build(Path.of(""));
    private final Set<String> denied = ConcurrentHashMap.newKeySet();
    private final Map<String, List<Long>> delivered = new HashMap<>();
    private QueueFixture partition;
    private PartitionFeed feed;

    @BeforeEach
    void open(@TempDir Path directory) {
        partition = QueueFixture.open(directory, new PartitionSettings(16 << 20, 1 << 30, false));
        feed = new PartitionFeed(
                partition.queue,
                loop,
                () -> {},
                new HeapShare(4 << 20, 4 << 20),
                HoldLimits.of(MemoryBudget.OF_PROCESS),
                () -> settings);
    }

    @AfterEach
    void close() {
        partition.close();
        loop.close();
    }

    @Test
    void otherTopicsPassALongBacklogAndEachDeniedTopicResumesInOrder() {
        denied.addAll(List.of("a", "b"));
        append(30_000, "a", "b", "free");
        append(10, "free");

        sendUntil(() -> count("free") == 30_010);
        assertThat(partition.queue.snapshot().inflight()).isLessThanOrEqualTo(50_000);
        sendUntil(feed::isExhausted);

        denied.remove("b");
        sendUntil(() -> count("b") > 0);
        append(1_000, "a", "b", "free");
        sendUntil(() -> count("b") == 31_000 && count("free") == 31_010);
        assertThat(count("a")).isZero();

        denied.remove("a");
        sendUntil(() -> count("a") == 31_000);
        assertThat(delivered.values()).allMatch(DeniedTopicTest::isAscending);
        assertThat(partition.settledSnapshot().messages()).isZero();
    }

    @Test
    void aReconnectKeepsTheOrderOfALongBacklog() {
        denied.add("a");
        append(55_000, "a");
        append(1, "free");
        sendUntil(() -> count("free") == 1);

        loop.execute(feed::rewind);
        append(1, "a", "free");
        sendUntil(() -> count("free") == 2);
        denied.clear();

        sendUntil(() -> count("a") == 55_001);
        assertThat(delivered.values()).allMatch(DeniedTopicTest::isAscending);
    }

    private static boolean isAscending(List<Long> offsets) {
        return offsets.equals(offsets.stream().distinct().sorted().toList());
    }

    private int count(String topic) {
        return delivered.getOrDefault(topic, List.of()).size();
    }

    private void append(int rounds, String... topics) {
        CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
        for (int i = 0; i < rounds * topics.length; i++) {
            last = partition.appendAsync(new ApplicationMessage(
                    topics[i % topics.length], new byte[0], Qos.AT_LEAST_ONCE, false, 1, MessageProperties.NONE));
        }
        QueueFixture.await(last);
    }

    private void sendUntil(BooleanSupplier condition) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> CompletableFuture.supplyAsync(
                                () -> {
                                    sendAvailable();
                                    return condition.getAsBoolean();
                                },
                                loop::execute)
                        .join());
    }

    private void sendAvailable() {
        for (StoredMessage message = feed.next(); message != null; message = feed.next()) {
            feed.sent(message);
            if (denied.contains(message.message().topic())) {
                feed.retryLater(message, Hold.REJECTED, Duration.ofMillis(20));
            } else {
                delivered
                        .computeIfAbsent(message.message().topic(), topic -> new ArrayList<>())
                        .add(message.offset());
                feed.settle(message, Settlement.PUBLISHED);
            }
        }
        feed.recordPublished();
        feed.replenish(BATCH);
    }
}
