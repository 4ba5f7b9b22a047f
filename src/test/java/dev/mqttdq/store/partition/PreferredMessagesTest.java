package dev.mqttdq.store.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A queue that prefers some messages to others and holds some back. Here the first character says how much it prefers
 * one.
 */
@Tag("slow")
@Tag("ci")
class PreferredMessagesTest extends EngineContract {

    private static final long NEVER = Long.MAX_VALUE;
    private static final ToIntFunction<ApplicationMessage> FIRST_DIGIT = message -> message.payload()[0] - '0';

    private final AtomicLong now = new AtomicLong(1_700_000_000_000L);
    private final InstantSource clock = () -> Instant.ofEpochMilli(now.get());

    private static PartitionSettings settings(QueueLimits limits) {
        return PartitionSettings.ofQueue(false, false, limits).preferring(FIRST_DIGIT);
    }

    private QueueFixture open() {
        return openQueue(settings(QueueLimits.NONE), clock);
    }

    private ApplicationMessage message(String payload, long delaySeconds) {
        UserProperty delay = new UserProperty("mqtt-dq-delay", String.valueOf(delaySeconds));
        return new ApplicationMessage(
                "t",
                payload.getBytes(UTF_8),
                Qos.AT_LEAST_ONCE,
                false,
                now.get(),
                delaySeconds == 0 ? MessageProperties.NONE : MessageProperties.NONE.withUserProperties(List.of(delay)));
    }

    @Test
    void dispatchesHigherPrioritiesFirstAndEachInOrder() {
        try (QueueFixture queue = open()) {
            queue.append("0a", "5a", "9a", "0b", "5b");
            assertThat(queue.take(2)).extracting(QueueFixture::text).containsExactly("9a", "5a");
            queue.append("9b", "5c");

            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("9b", "5b", "5c", "0a", "0b");
        }
    }

    @Test
    void reindexesPrioritiesAfterARestartOrAChange() {
        try (QueueFixture queue = open()) {
            queue.append("0a", "1a", "2a", "1b");
        }
        try (QueueFixture queue = open()) {
            StoredMessage first = queue.take(1).get(0);
            assertThat(QueueFixture.text(first)).isEqualTo("2a");

            queue.queue.reconfigure(
                    settings(QueueLimits.NONE).preferring(message -> 9 - FIRST_DIGIT.applyAsInt(message)));
            queue.append("0b");
            assertThat(queue.take(2)).extracting(QueueFixture::text).containsExactly("0a", "0b");
            queue.queue.release(first.offset());

            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("1a", "1b", "2a");
        }
    }

    @Test
    void aDelayedMessageBlocksNoOthers() {
        try (QueueFixture queue = open()) {
            queue.append(message("0 in ten", 10));
            queue.append(message("9 in five", 5));
            queue.append("0 now");
            assertThat(queue.take(1)).extracting(QueueFixture::text).containsExactly("0 now");
            CompletableFuture<List<StoredMessage>> next = queue.pollAsync(1, NEVER);
            now.addAndGet(4_999);
            queue.settledSnapshot();
            assertThat(next).isNotDone();

            now.addAndGet(1);
            queue.settledSnapshot();
            assertThat(QueueFixture.await(next)).extracting(QueueFixture::text).containsExactly("9 in five");
        }
        now.addAndGet(4_999);
        try (QueueFixture queue = open()) {
            assertThat(queue.take(1)).extracting(QueueFixture::text).containsExactly("9 in five");
            assertThat(queue.queue.snapshot().messages()).isEqualTo(3);
            now.addAndGet(1);

            assertThat(queue.take(2)).extracting(QueueFixture::text).containsExactly("0 in ten", "0 now");
        }
    }

    @Test
    void completesAPendingPollWhenADelayExpires() {

        now.set(System.currentTimeMillis());
        try (QueueFixture queue = openQueue(settings(QueueLimits.NONE))) {
            queue.append(message("0", 1));

            assertThat(queue.poll(1)).hasSize(1);
            assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(now.get() + 1_000);
        }
    }

    @Test
    void dropsTheOldestWhateverItsPriorityAndItsDelay() {
        try (QueueFixture queue = open()) {
            queue.append(message("9 later", 60));
            queue.append("9a", "0a", "0b");
            CompletableFuture<List<StoredMessage>> nobody = queue.pollAsync(1, NEVER);
            assertThat(QueueFixture.await(nobody))
                    .extracting(QueueFixture::text)
                    .containsExactly("9a");

            queue.queue.reconfigure(settings(new QueueLimits(2, NEVER, NEVER)));

            assertThat(queue.takeAll()).extracting(QueueFixture::text).containsExactly("0b");
        }
    }

    @Test
    void theEvictionHandlerSettlesEvictedMessages() {
        List<String> inherited = new ArrayList<>();
        QueueFixture[] queue = new QueueFixture[1];
        QueueLimits limits = new QueueLimits(
                10,
                NEVER,
                60_000,
                (stored, reason) -> {
                    inherited.add(reason.label() + " " + QueueFixture.text(stored));
                    queue[0].queue.settle(stored.offset(), Settlement.dropped(reason));
                },
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                60_000,
                false);
        queue[0] = open();
        try (QueueFixture opened = queue[0]) {
            for (int i = 0; i < 5_000; i++) {
                opened.appendAsync(message(i % 10 + " " + i, 0));
            }
            opened.append(message("0 last", 0));
            opened.queue.reconfigure(settings(limits));
            await().until(() -> opened.counters.drop(DropReason.LIMIT) == 4_991);
            assertThat(opened.settledSnapshot().messages()).isEqualTo(10);
            assertThat(inherited)
                    .hasSize(4_991)
                    .startsWith("limit 0 0", "limit 1 1")
                    .endsWith("limit 0 4990");
            StoredMessage held = opened.take(1).get(0);
            now.addAndGet(60_000);
            opened.queue.release(held.offset());
            opened.append(message("0 young", 0));

            await().until(() -> opened.counters.drop(DropReason.TOO_OLD) == 10);
            assertThat(opened.takeAll()).extracting(QueueFixture::text).containsExactly("0 young");
            assertThat(inherited).hasSize(5_001).contains("too_old " + QueueFixture.text(held));
        }
    }

    /**
     * Random requests, restarts and passing time, held against the plainest rule: the first of the highest priority
     * that is due.
     */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void behavesLikeASortedList(long seed) {
        Random random = new Random(seed);
        TreeMap<Long, ApplicationMessage> live = new TreeMap<>();
        Set<Long> dispatched = new HashSet<>();
        long next = 0;
        QueueFixture queue = open();
        try {
            for (int step = 0; step < 300; step++) {
                switch (random.nextInt(8)) {
                    case 0, 1, 2 -> {
                        ApplicationMessage message =
                                message(random.nextInt(4) + " " + next, Math.max(0, random.nextInt(40) - 20));
                        queue.append(message);
                        live.put(next++, message);
                    }
                    case 3 -> now.addAndGet(random.nextInt(5_000));
                    case 4 ->
                        List.copyOf(dispatched).forEach(offset -> {
                            dispatched.remove(offset);
                            if (random.nextBoolean()) {
                                live.remove(offset);
                                queue.queue.settle(offset, Settlement.PUBLISHED);
                            } else {
                                queue.queue.release(offset);
                            }
                        });
                    default -> {
                        List<Long> due = live.entrySet().stream()
                                .filter(entry -> !dispatched.contains(entry.getKey()))
                                .filter(entry -> entry.getValue().heldUntilMillis() <= now.get())
                                .sorted(Comparator.comparing(entry -> -FIRST_DIGIT.applyAsInt(entry.getValue())))
                                .limit(1 + random.nextInt(5))
                                .map(Map.Entry::getKey)
                                .toList();
                        if (!due.isEmpty()) {
                            assertThat(queue.take(due.size()))
                                    .extracting(StoredMessage::offset)
                                    .isEqualTo(due);
                            dispatched.addAll(due);
                        }
                    }
                }
            }
        } finally {
            queue.close();
        }
    }
}
