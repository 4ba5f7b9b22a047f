package dev.mqttdq.store.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.GroupBacklog;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.QueueLimits;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups, expiry, superseded values and waiting at a limit, on every engine. */
class QueueIndexesTest extends EngineContract {

    private static final long ANY = Long.MAX_VALUE;
    private static final PartitionSettings PLAIN = settings(QueueLimits.NONE);
    private static final PartitionSettings GROUPED = PLAIN.groupedBy(1);
    private static final PartitionSettings LIMITED_GROUPS = settings(
                    new QueueLimits(ANY, ANY, ANY, null, 20, Long.MAX_VALUE, ANY, false))
            .groupedBy(1);
    private static final MessageProperties OUTCOME =
            new MessageProperties(1, null, ApplicationMessage.OUTCOME_TYPE, null, null, List.of());
    private static final PartitionSettings LAST_VALUE = PartitionSettings.ofQueue(true, false, QueueLimits.NONE);

    private final AtomicLong now = new AtomicLong(1_700_000_000_000L);
    private final InstantSource clock = () -> Instant.ofEpochMilli(now.get());

    private static PartitionSettings settings(QueueLimits limits) {
        return PartitionSettings.ofQueue(false, false, limits).droppingExpired();
    }

    /** The first letter is the group. */
    private ApplicationMessage message(String text, MessageProperties properties) {
        return new ApplicationMessage(
                text.charAt(0) + "/cmd", text.getBytes(UTF_8), Qos.AT_LEAST_ONCE, false, now.get(), properties);
    }

    private ApplicationMessage expiring(String text, long seconds) {
        return message(text, MessageProperties.NONE.withMessageExpiry(seconds));
    }

    private void append(QueueFixture queue, String... texts) {
        Stream.of(texts)
                .map(text -> queue.appendAsync(message(text, MessageProperties.NONE)))
                .toList()
                .forEach(QueueFixture::await);
    }

    private static List<String> texts(List<StoredMessage> messages) {
        return messages.stream().map(QueueFixture::text).toList();
    }

    private static List<String> consume(QueueFixture queue, int count) {
        List<String> consumed = new ArrayList<>();
        while (consumed.size() < count) {
            List<StoredMessage> next = queue.poll(1);
            consumed.addAll(texts(next));
            queue.publish(next);
        }
        return consumed;
    }

    private PartitionQueues withIndexedKeys(int keys) {
        return new PartitionQueues(
                logs,
                clock,
                System::nanoTime,
                StoreThreads::new,
                Runnable::run,
                new PartitionQueues.Limits(keys, Integer.MAX_VALUE));
    }

    @Test
    void oneMessageOfAGroupIsDispatchedAndStaysFirst() {
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            append(queue, "a1", "a2", "b1", "b2", "b3");
            assertThat(texts(queue.poll(10))).containsExactly("a1", "b1");
            queue.queue.retry(0);
            assertThat(texts(queue.poll(10))).containsExactly("a1");
            queue.queue.settle(2, Settlement.PUBLISHED);
            assertThat(texts(queue.poll(10))).containsExactly("b2");
        }
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            assertThat(consume(queue, 4)).containsExactly("a1", "b2", "a2", "b3");
        }
    }

    @Test
    void aGroupPollServesOnlyTheRequestedGroups() {
        try (QueueFixture queue = openQueue(PLAIN, clock)) {
            append(queue, "a1", "b1", "b2", "c1");
            queue.queue.reconfigure(GROUPED);
            queue.queue.requestGroup("a", true);
            queue.queue.requestGroup("b", true);
            queue.queue.requestGroup("a", false);
            CompletableFuture<List<StoredMessage>> batch = new CompletableFuture<>();
            queue.queue.pollGroups(10, ANY, batch::complete);

            assertThat(texts(QueueFixture.await(batch))).containsExactly("b1");
            assertThat(QueueFixture.await(queue.queue.groups(new GroupQuery("b", "", GroupQuery.Order.NAME, 1))))
                    .containsExactly(new GroupBacklog("b", 2, now.get()));
            queue.queue.reconfigure(PLAIN);
            assertThat(texts(queue.takeAll())).containsExactly("a1", "b2", "c1");
        }
    }

    @Test
    void groupsAreRankedByBacklogOrAge() {
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            append(queue, "c1", "a1", "b1", "b2", "b3", "a2");

            assertThat(QueueFixture.await(queue.queue.groups(new GroupQuery("", "", GroupQuery.Order.BACKLOG, 2))))
                    .extracting(GroupBacklog::group)
                    .containsExactly("b", "a");
            assertThat(QueueFixture.await(queue.queue.groups(new GroupQuery("", "", GroupQuery.Order.AGE, 2))))
                    .extracting(GroupBacklog::group)
                    .containsExactly("c", "a");
        }
    }

    @Test
    void aSearchWithinAGroupReadsNoOtherGroup() {
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            append(queue, "a1", "b1", "a2", "b2");

            assertThat(texts(QueueFixture.await(queue.queue.search(new TopicFilter("b/#"), 0, 9, ANY))))
                    .containsExactly("b1", "b2");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 10_000})
    void aSearchFindsWhatAScanFindsEvenIfTheIndexIsFull(int indexedKeys) {
        Random random = new Random(indexedKeys);
        try (QueueFixture queue = QueueFixture.open(directory, GROUPED, withIndexedKeys(indexedKeys))) {
            for (int i = 0; i < 90; i++) {
                UserProperty delay = new UserProperty(ApplicationMessage.DELAY, String.valueOf(30 * random.nextInt(3)));
                queue.append(message(
                        "abc".charAt(random.nextInt(3)) + "-" + i,
                        MessageProperties.NONE.withUserProperties(List.of(delay))));
                now.addAndGet(1_000);
            }
            queue.poll(1);
            QueueFixture.await(
                    queue.queue.delete(random.longs(20, 0, 90).boxed().toList()));
            StoredMessages messages = new StoredMessages(List.of(queue.queue));

            for (TopicFilter filter : Stream.of("a/#", "b/cmd", "c/other", "+/cmd", "d/#")
                    .map(TopicFilter::new)
                    .toList()) {
                List<StoredMessages.Place> found = new ArrayList<>();
                StoredMessages.Place next = null;
                do {
                    StoredMessages.Page page = messages.findByTopic(filter, 7, next);
                    page.found().forEach(one -> found.add(one.place()));
                    next = page.next();
                } while (next != null);
                assertThat(messages.find(message -> filter.matches(message.topic()), 100, null)
                                .found())
                        .extracting(StoredMessages.Found::place)
                        .isEqualTo(found);
            }
        }
    }

    @Test
    void aGroupAtItsLimitLosesOnlyItsOwnOldestWaitingMessages() {
        try (QueueFixture queue = openQueue(
                settings(new QueueLimits(ANY, ANY, ANY, null, 2, Long.MAX_VALUE, ANY, false))
                        .groupedBy(1),
                clock)) {
            append(queue, "a1", "b1");
            List<StoredMessage> inflight = queue.poll(1);
            append(queue, "a2", "a3", "a4");

            assertThat(queue.settledSnapshot().messages()).isEqualTo(3);
            assertThat(queue.counters.drop(DropReason.GROUP_LIMIT)).isEqualTo(2);
            queue.publish(inflight);
            assertThat(consume(queue, 2)).containsExactly("b1", "a4");
        }
    }

    @Test
    void theQueueLimitFindsMessagesBeforeADispatchedOne() {
        try (QueueFixture queue =
                openQueue(settings(new QueueLimits(3, ANY, ANY)).groupedBy(1), clock)) {
            append(queue, "a1", "a2", "b1");
            queue.take(2);
            append(queue, "c1");
            queue.settledSnapshot();

            assertThat(texts(QueueFixture.await(queue.queue.browse(0, 9, ANY)))).containsExactly("a1", "b1", "c1");
        }
    }

    @Test
    void aDelayedMessageJoinsItsGroupWhenItIsDueEvenAfterARestart() {
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            queue.append(message(
                    "a-delayed",
                    MessageProperties.NONE.withUserProperties(
                            List.of(new UserProperty(ApplicationMessage.DELAY, "10")))));
            append(queue, "a1", "a2");
            assertThat(consume(queue, 1)).containsExactly("a1");
            now.addAndGet(11_000);
            append(queue, "a3");
        }
        try (QueueFixture queue = openQueue(GROUPED, clock)) {
            assertThat(consume(queue, 3)).containsExactly("a2", "a-delayed", "a3");
        }
    }

    @Test
    void aFullGroupIndexLosesAndReordersNothing() {
        List<String> all = IntStream.range(0, 60)
                .mapToObj(i -> "abc".charAt(i % 3) + "%02d".formatted(i))
                .toList();
        try (QueueFixture queue = QueueFixture.open(directory, GROUPED, withIndexedKeys(5))) {
            append(queue, all.toArray(String[]::new));
            assertThat(queue.settledSnapshot().problem()).contains("group index is full", "newest 57 messages");

            List<String> consumed = consume(queue, 60);

            assertThat(consumed).containsExactlyInAnyOrderElementsOf(all);
            for (String group : List.of("a", "b", "c")) {
                assertThat(consumed.stream().filter(text -> text.startsWith(group)))
                        .isSorted();
            }
            assertThat(queue.settledSnapshot().problem()).isNull();
        }
    }

    @Test
    void aSmallQueueReplacesValuesBesideOneThatHasUsedUpTheBudget() {
        PartitionQueues queues = withIndexedKeys(1_024);
        try (QueueFixture large = QueueFixture.open(directory.resolve("large"), LAST_VALUE, queues);
                QueueFixture small = QueueFixture.open(directory.resolve("small"), LAST_VALUE, queues)) {
            IntStream.range(0, 1_100)
                    .mapToObj(key -> large.appendAsync(QueueFixture.message("x"), "k" + key))
                    .toList()
                    .forEach(QueueFixture::await);
            small.appendKeyed("k", "old");
            small.appendKeyed("k", "new");

            assertThat(large.queue.snapshot().problem()).contains("key index is full");
            assertThat(texts(small.takeAll())).containsExactly("new");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LAST_VALUE_QUEUE", "LATEST_OF_BRIDGE"})
    void aDispatchedValueLeavesTheLogWithTheNewestOne(PartitionSettings.Use use) {
        PartitionSettings keyed = new PartitionSettings(1 << 20, ANY, false, use, QueueLimits.NONE);
        QueueCounters counters;
        try (QueueFixture queue = openQueue(keyed)) {
            counters = queue.counters;
            queue.appendKeyed("k", "abandoned");
            queue.take(1);
            queue.appendKeyed("k", "acknowledged later");
            List<StoredMessage> later = queue.take(1);
            queue.appendKeyed("k", "replaced");
            queue.appendKeyed("k", "newest");
            queue.publish(queue.take(1));
            queue.publish(later);
        }
        assertThat(counters.publish()).isOne();
        assertThat(counters.drop(DropReason.REPLACED)).isEqualTo(3);
        try (QueueFixture queue = openQueue(keyed)) {
            assertThat(queue.queue.snapshot().messages()).isZero();
        }
    }

    @Test
    void expiredMessagesGoBeforeValidOnesAtALimit() {
        try (QueueFixture queue = openQueue(settings(new QueueLimits(20, ANY, ANY)), clock)) {
            append(queue, "command");
            for (int i = 0; i < 30; i++) {
                queue.append(expiring("poll", 1));
                now.addAndGet(100);
            }
            now.addAndGet(1_000);

            assertThat(texts(queue.takeAll())).containsExactly("command");
            assertThat(queue.counters.drop(DropReason.EXPIRED)).isEqualTo(30);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void messagesExpireWithoutAReaderAfterARestart(int groupLevels) {
        try (QueueFixture queue = openQueue(PLAIN.groupedBy(groupLevels), clock)) {
            IntStream.range(0, 600)
                    .mapToObj(i -> queue.appendAsync(expiring("a" + i, 1 + i % 3)))
                    .toList()
                    .forEach(QueueFixture::await);
        }
        try (QueueFixture queue = openQueue(PLAIN.groupedBy(groupLevels), clock)) {
            queue.take(1);
            now.addAndGet(2_000);
            assertThat(queue.settledSnapshot().messages())
                    .as("the dispatched one stays")
                    .isEqualTo(201);

            queue.queue.release(0);
            now.addAndGet(1_000);
            assertThat(queue.settledSnapshot().messages()).isZero();
        }
    }

    @Test
    void appendsWaitAtTheMessageLimit() {
        try (QueueFixture queue =
                openQueue(settings(new QueueLimits(2, ANY, ANY)).waitingWhenFull(true), clock)) {
            append(queue, "1");
            List<CompletableFuture<Void>> more = Stream.of("2", "3", "4")
                    .map(text -> queue.appendAsync(QueueFixture.message(text)))
                    .toList();
            QueueFixture.await(more.get(0));

            assertThat(queue.settledSnapshot().problem()).isEqualTo(PartitionSettings.FULL);
            assertThat(more.get(1)).isNotDone();
            assertThat(QueueFixture.await(queue.queue.settleQueued(List.of(0L), Settlement.PUBLISHED)))
                    .isOne();
            queue.queue.admitPending();
            QueueFixture.await(more.get(2));
            assertThat(consume(queue, 3)).containsExactly("2", "3", "4");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aHistoryLeavesRoomInTheIndexForCommands() {
        PartitionQueues queues = withIndexedKeys(1_000);
        try (QueueFixture history = QueueFixture.open(directory.resolve("history"), LIMITED_GROUPS, queues);
                QueueFixture commands = QueueFixture.open(directory.resolve("commands"), LIMITED_GROUPS, queues)) {
            appendToGroups(history, 1_000, OUTCOME);
            // More than the free quarter, so the idle history has to shrink further.
            appendToGroups(commands, 300, MessageProperties.NONE);

            assertThat(commands.take(300)).hasSize(300);
            await().untilAsserted(() -> {
                long kept = history.settledSnapshot().messages();
                assertThat(kept).isBetween(100L, 150L);
                assertThat(history.counters.drop(DropReason.REPLACED)).isEqualTo(1_000 - kept);
            });
            assertThat(texts(QueueFixture.await(history.queue.browse(0, 1_000, ANY))))
                    .endsWith("999");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFullIndexTrimsNeitherCommandsNorOutcomesWithoutAGroupLimit(boolean outcomes) {
        try (QueueFixture queue =
                QueueFixture.open(directory, outcomes ? GROUPED : LIMITED_GROUPS, withIndexedKeys(50))) {
            appendToGroups(queue, 100, outcomes ? OUTCOME : MessageProperties.NONE);

            assertThat(queue.settledSnapshot().problem()).contains("group index is full");
            assertThat(queue.settledSnapshot().messages()).isEqualTo(100);
        }
    }

    private void appendToGroups(QueueFixture queue, int groups, MessageProperties properties) {
        IntStream.range(0, groups)
                .mapToObj(Integer::toString)
                .map(group -> queue.appendAsync(new ApplicationMessage(
                        group + "/cmd", group.getBytes(UTF_8), Qos.AT_LEAST_ONCE, false, now.get(), properties)))
                .toList()
                .forEach(QueueFixture::await);
    }
}
