package dev.mqttdq.egress.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.MemoryQueue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The test is the connector: it takes messages and says what became of them. */
class PartitionFeedTest {

    private static final int BATCH = 32;
    private static final int BOUND = 4 << 20;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration SOON = Duration.ofMillis(10);
    private static final Duration NEVER = Duration.ofHours(1);

    /** What the feed takes for the time: it stands still, but delays pass. */
    private final AtomicLong now = new AtomicLong();

    private final SerialLoop loop = new SerialLoop("feed", now::get);
    private final MemoryQueue queue = new MemoryQueue();
    private volatile BridgeSettings settings = BridgeSettingsBuilder.to(1).build(Path.of(""));
    private final HeapShare share = new HeapShare(BOUND, BOUND);
    private final HoldLimits limits = HoldLimits.of(new MemoryBudget(1L << 30));
    private final PartitionFeed feed = new PartitionFeed(queue, loop, () -> {}, share, limits, () -> settings);
    private final List<StoredMessage> sent = new ArrayList<>();

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void returnsMessagesInOffsetOrder() {
        append("a", "b", "a", "c");

        assertThat(take(4)).containsExactly("0a", "1b", "2a", "3c");
        assertThat(onLoop(feed::backlog)).isZero();
        assertThat(onLoop(() -> List.copyOf(feed.inflight))).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void isBehindWhileTheStoreHasNotRewoundYet() {
        append("a");
        take(1);
        queue.ignoreRewind();

        run(feed::rewind);

        assertThat(onLoop(feed::isBehind)).isTrue();
    }

    @Test
    void aTopicIntervalDoesNotEndWhileTheRestOfTheBacklogIsOnItsWayFromTheStore() {
        settings = BridgeSettingsBuilder.to(1).topicInterval(SOON).build(Path.of(""));
        long muchLater = NEVER.toMillis();
        append("a", "a");
        assertThat(take(1)).containsExactly("0a");
        assertNothingToSend();

        run(() -> {
            // The store serves the open poll at once, but the loop takes the result only after this task.
            append("a");
            feed.endArrivalIntervals(() -> muchLater);
        });

        assertNothingToSend();
        run(() -> feed.endArrivalIntervals(() -> muchLater));
        assertThat(take(1)).containsExactly("2a");
    }

    @Test
    void readsAheadNoMoreThanABatch() {
        append(topics(200));

        assertThat(take(1)).containsExactly("0t0");
        // The first batch, and one more as soon as less than a batch is here.
        await().until(() -> onLoop(feed::backlog) == 2 * BATCH - 1);
        assertThat(queue.dispatched()).hasSize(2 * BATCH);
        run(() -> feed.replenish(BATCH));
        assertThat(queue.dispatched()).hasSize(2 * BATCH);
    }

    @Test
    void readsAbout256KbOfLargeMessages() {
        IntStream.range(0, 4).forEach(any -> queue.append("a", new byte[16_000]));
        take(1);

        assertThat(onLoop(() -> feed.readSize(1_000))).isEqualTo(16);
        assertThat(onLoop(() -> feed.readSize(10))).isEqualTo(10);
    }

    @Test
    void readsTwoMessagesHoweverLargeTheyAre() {
        queue.append("a", new byte[1 << 20]);
        take(1);

        assertThat(onLoop(() -> feed.readSize(1_000))).isEqualTo(2);
    }

    @Test
    void parksOnlyTheTopicOfARejectedMessage() {
        append("a", "a", "b", "a", "b");
        take(1);

        refuse("0a", NEVER);

        assertThat(take(2)).containsExactly("2b", "4b");
        assertNothingToSend();
        assertThat(onLoop(feed::backlog)).isEqualTo(3);
    }

    @Test
    void resumesTheTopicAfterTheRejectedMessageIsDelivered() {
        append("a", "a", "b", "a", "b");
        take(1);
        queue.hold();

        refuse("0a", SOON);

        assertThat(take(2)).containsExactly("2b", "4b");
        queue.letGo();
        assertThat(take(1)).containsExactly("0a");
        // One message to see whether the topic goes again.
        assertNothingToSend();
        publish("0a");
        assertThat(take(2)).containsExactly("1a", "3a");
        publish("1a", "3a", "2b", "4b");
        assertThat(onLoop(feed::backlog)).isZero();
        assertThat(queue.settled()).hasSize(5).containsValues(Settlement.PUBLISHED);
    }

    @Test
    void countsTheAttemptsOfEachMessage() {
        append("a", "a");
        take(1);
        refuse("0a", SOON);
        take(1);
        refuse("0a", SOON);
        take(1);

        assertThat(attempt("0a")).isEqualTo(3);
        publish("0a");
        take(1);
        assertThat(attempt("1a")).isEqualTo(1);
    }

    @Test
    void resumesWithOneMessageAgainAfterARejectionWithinABatch() {
        append("a", "a", "a", "a");
        take(1);
        refuse("0a", SOON);
        take(1);
        publish("0a");
        assertThat(take(1)).containsExactly("1a");

        refuse("1a", SOON);

        assertThat(take(1)).containsExactly("1a");
        assertNothingToSend();
    }

    @Test
    void keepsATopicParkedWhileItsFirstMessageIsRepeatedlyRejected() {
        append("a", "a", "a");
        take(1);
        for (int i = 0; i < 5; i++) {
            refuse("0a", SOON);
            assertThat(take(1)).containsExactly("0a");
            assertNothingToSend();
        }
        append("a", "b");

        assertThat(take(1)).containsExactly("4b");
        publish("0a");
        assertThat(take(3)).containsExactly("1a", "2a", "3a");
    }

    @Test
    void resumesTheTopicWhenItsFirstMessageIsDropped() {
        append("a", "a", "a");
        take(1);
        refuse("0a", SOON);
        take(1);

        run(() -> feed.settle(message("0a"), Settlement.dropped(DropReason.RETRIES_EXHAUSTED)));

        assertThat(take(2)).containsExactly("1a", "2a");
        publish("1a", "2a");
        append("a");
        assertThat(take(1)).containsExactly("3a");
    }

    @Test
    void retriesMessagesInFlightBehindARejectedOneInOrder() {
        append("a", "a", "a", "a");
        take(3);

        refuse("0a", SOON);
        refuse("1a", SOON);
        publish("2a");

        assertThat(take(1)).containsExactly("0a");
        assertNothingToSend();
        publish("0a");
        assertThat(take(2)).containsExactly("1a", "3a");
    }

    @Test
    void continuesIfAMessageIsSettledBeforeItIsFetched() {
        append("a", "a", "b");
        take(1);
        queue.settle(0, Settlement.dropped(DropReason.OVERFLOW));
        queue.hold();

        refuse("0a", SOON);

        assertThat(take(1)).containsExactly("2b");
        queue.letGo();
        assertThat(take(1)).containsExactly("1a");
    }

    @Test
    void rereadsAfterARewindAndCountsAnAttemptForMessagesInFlight() {
        append("a", "b", "a", "c");
        take(2);
        publish("1b");

        run(this::loseConnection);

        assertThat(onLoop(feed::backlog)).isZero();
        assertThat(onLoop(() -> feed.inflight.size())).isZero();
        assertThat(take(3)).containsExactly("0a", "2a", "3c");
        assertThat(attempt("0a")).isEqualTo(2);
        assertThat(attempt("2a")).isEqualTo(1);
    }

    @Test
    void keepsTheRetryDelayAcrossARewind() {
        append("a", "a", "b");
        take(1);
        refuse("0a", NEVER);

        run(this::loseConnection);

        assertThat(take(1)).containsExactly("2b");
        assertNothingToSend();
        assertThat(onLoop(feed::backlog)).isEqualTo(2);
    }

    @Test
    void retriesARejectedMessageOnlyOnceAfterARewind() {
        append("a", "a");
        take(1);
        refuse("0a", NEVER);
        run(this::loseConnection);
        assertNothingToSend();
        run(() -> feed.holds().retry("a", Hold.REJECTED));

        assertThat(take(1)).containsExactly("0a");
        assertThat(attempt("0a")).isEqualTo(2);
        assertNothingToSend();
        publish("0a");
        assertThat(take(1)).containsExactly("1a");
        publish("1a");
        assertThat(queue.settled()).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(Hold.class)
    void onOnePartitionAHoldStopsWhatItsScopeSays(Hold why) {
        feed.orderedAs(new PartitionFeeds.Source(queue, true, List.of(), () -> false));
        append("a", "b", "a");
        take(1);

        run(() -> feed.hold(message("0a"), why, NEVER));

        if (why.scope == Hold.Scope.TOPIC) {
            assertThat(take(1)).containsExactly("1b");
        }
        assertNothingToSend();
        assertThat(onLoop(() -> feed.holds().reasons())).containsExactly(why);
    }

    @Test
    void aStoppedPartitionIsRetriedWithOneMessageAndContinuesInOrder() {
        feed.orderedAs(new PartitionFeeds.Source(queue, true, List.of(), () -> false));
        append("a", "b", "a");
        take(2);
        run(() -> feed.retryLater(inflight("0a"), Hold.NO_SUBSCRIBER, null));
        run(() -> feed.retryLater(inflight("1b"), Hold.NO_SUBSCRIBER, null));
        assertNothingToSend();

        run(() -> feed.holds().retry(OrderKey.ALL, Hold.NO_SUBSCRIBER));

        assertThat(take(1)).containsExactly("0a");
        assertNothingToSend();
        run(() -> feed.holds().retryEnded(message("0a")));
        publish("0a");
        assertThat(take(2)).containsExactly("1b", "2a");
    }

    @Test
    void aLaterMessageThatIsAcceptedDoesNotEndTheWaitOfItsTopic() {
        append("a", "a", "a", "b");
        assertThat(take(2)).containsExactly("0a", "1a");
        refuse("0a", NEVER);

        run(() -> feed.holds().retryEnded(message("1a")));
        publish("1a");

        assertThat(take(1)).containsExactly("3b");
        assertNothingToSend();
    }

    @Test
    void ignoresPollResultsThatArriveAfterARewind() {
        append("a", "b", "c");
        queue.hold();
        run(() -> feed.replenish(BATCH));

        run(this::loseConnection);
        queue.letGo();

        assertThat(take(3)).containsExactly("0a", "1b", "2c");
        assertNothingToSend();
    }

    @Test
    void ignoresFetchResultsThatArriveAfterARewind() {
        append("a");
        take(1);
        queue.hold();
        refuse("0a", SOON);
        await("the message is asked for").until(() -> queue.heldAnswers() == 1);
        run(this::loseConnection);
        queue.letGo();

        assertThat(take(1)).containsExactly("0a");
        assertNothingToSend();
        publish("0a");
        append("a");
        assertThat(take(1)).containsExactly("1a");
    }

    @Test
    void stopsReadingWhenTooManyTopicsAreRejected() {
        int bound = 50_000;
        int large = 500;
        append(topics(bound + 4 * large));

        rejectAll(feed, large);

        assertThat(queue.dispatched().size()).isBetween(bound, bound + 2 * large);
    }

    private void rejectAll(PartitionFeed rejected, int batch) {
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> onLoop(() -> {
                    rejected.replenish(batch);
                    for (StoredMessage message = rejected.next(); message != null; message = rejected.next()) {
                        rejected.retryLater(message, Hold.REJECTED, NEVER);
                    }
                    return rejected.isExhausted();
                }));
    }

    @Test
    void theHeldTopicsOfAllPartitionsTogetherFitTheHeap() {
        MemoryBudget heap = new MemoryBudget(16 << 20);
        HoldLimits shared = HoldLimits.of(heap);
        Map<PartitionFeed, MemoryQueue> partitions = new HashMap<>();
        for (int i = 0; i < 4; i++) {
            MemoryQueue partition = new MemoryQueue();
            List.of(topics(heap.parkedMessages())).forEach(topic -> partition.append(topic, new byte[0]));
            partitions.put(new PartitionFeed(partition, loop, () -> {}, share, shared, () -> settings), partition);
        }

        partitions.keySet().forEach(each -> rejectAll(each, BATCH));

        int held = partitions.values().stream()
                .mapToInt(each -> each.dispatched().size())
                .sum();
        assertThat(held).isBetween(heap.parkedMessages(), heap.parkedMessages() * 3 / 2);
    }

    @Test
    void oneDeniedTopicStopsNoPartitionAlthoughAnotherHasUsedUpTheLimit() {
        HoldLimits shared = HoldLimits.of(new MemoryBudget(16 << 20));
        MemoryQueue others = new MemoryQueue();
        List.of(topics(3_000)).forEach(topic -> others.append(topic, new byte[0]));
        PartitionFeed greedy = new PartitionFeed(others, loop, () -> {}, share, shared, () -> settings);
        PartitionFeed modest = new PartitionFeed(queue, loop, () -> {}, share, shared, () -> settings);
        IntStream.range(0, 3_000).forEach(any -> append("denied"));
        rejectAll(greedy, BATCH);
        rejectAll(modest, BATCH);

        append("healthy");

        await().atMost(PATIENCE)
                .until(() -> onLoop(() -> {
                    modest.replenish(BATCH);
                    StoredMessage next = modest.next();
                    return next != null && next.message().topic().equals("healthy");
                }));
    }

    @ParameterizedTest
    @CsvSource({"1,1", "2,1", "3,3", "4,3", "5,40", "6,40"})
    void noMessageOvertakesARejectedMessageOfItsTopic(long seed, int window) {
        Random random = new Random(seed);
        int count = 300;
        append(IntStream.range(0, count)
                .mapToObj(i -> random.nextInt(5) == 0 ? "b" : "a")
                .toArray(String[]::new));
        Set<Long> refused = new TreeSet<>();

        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            run(() -> {
                feed.replenish(BATCH);
                StoredMessage message;
                while (feed.inflight.size() < window && (message = feed.next()) != null) {
                    refused.remove(message.offset());
                    String topic = message.message().topic();
                    long offset = message.offset();
                    assertThat(refused)
                            .as("refused, of the topic, and before " + name(message))
                            .noneMatch(before ->
                                    before < offset && queue.topic(before).equals(topic));
                    feed.sent(message);
                    sent.add(message);
                }
                for (StoredMessage pending : inflight()) {
                    switch (random.nextInt(3)) {
                        case 0 -> feed.settle(pending, Settlement.PUBLISHED);
                        case 1 -> {
                            refused.add(pending.offset());
                            feed.retryLater(pending, Hold.REJECTED, Duration.ofMillis(random.nextInt(3)));
                        }
                        default -> {}
                    }
                }
            });
            return queue.settled().size() == count;
        });
        assertThat(onLoop(feed::backlog)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {100 << 10, 1 << 20, 10 << 20})
    void boundsTheBytesItReadsAhead(int size) {
        int topics = appendLarge(size);

        run(() -> feed.replenish(65_535));
        assertThat(readAhead(65_535)).isLessThan(BOUND + size);

        // What is in flight is held as well, and what has ended no more.
        for (int i = 0; i < topics; i++) {
            String name = take(1).get(0);
            assertThat(readAhead(65_535)).isLessThan(BOUND + size);
            publish(name);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100 << 10, 1 << 20, 10 << 20})
    void boundsTheBytesItReadsAgain(int size) {
        int topics = appendLarge(size);
        Set<String> refused = new HashSet<>();

        int again = 0;
        while (again < topics) {
            String name = take(1).get(0);
            if (refused.add(name)) {
                refuse(name, SOON);
            } else {
                again++;
                publish(name);
            }
            assertThat((long) size * (queue.fetches() - again)).isLessThan(BOUND + size);
        }
        assertThat(onLoop(feed::backlog)).isZero();
    }

    @Test
    void borrowsSharedMemoryForMessagesLargerThanItsShare() {
        int size = BOUND + 1;
        MemoryQueue others = new MemoryQueue();
        PartitionFeed other = new PartitionFeed(others, loop, () -> {}, share, limits, () -> settings);
        queue.append("a", new byte[size]);
        others.append("a", new byte[size]);
        others.append("a", new byte[size]);
        take(1);

        run(() -> other.replenish(BATCH));
        await().until(() -> others.due().size() == 2);
        assertThat(onLoop(other::hasNext)).isFalse();

        publish("0a");
        await().until(() -> {
            run(() -> other.replenish(BATCH));
            return onLoop(other::hasNext);
        });
        // Whoever goes leaves its room to others.
        queue.append("a", new byte[size]);
        run(() -> feed.replenish(BATCH));
        await().until(() -> queue.due().size() == 1);
        run(other::close);
        assertThat(take(1)).containsExactly("1a");
    }

    @Test
    void keepsReadingWhileAllHeldMessagesAreParked() {
        append("a");
        take(1);
        refuse("0a", NEVER);
        for (int i = 0; i < 20; i++) {
            queue.append("a", new byte[1 << 20]);
        }
        append("b");

        assertThat(take(1)).containsExactly("21b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1", "2", "0 1", "0 2", "1 2"})
    void forgetsTheAttemptsOfMessagesDroppedBeforeAReread(String dropped) {
        append("a", "b", "c", "d");
        take(3);
        run(this::loseConnection);
        List<Long> gone = Stream.of(dropped.split(" ")).map(Long::valueOf).toList();
        gone.forEach(queue::overflow);

        take(4 - gone.size());

        for (StoredMessage message : sent.subList(0, 3)) {
            assertThat(onLoop(() -> feed.failures(message).attempts()))
                    .isEqualTo(gone.contains(message.offset()) ? 0 : 1);
        }
    }

    @Test
    void settlingAMessageTriggersNoWakeUp() {
        AtomicInteger wakeUps = new AtomicInteger();
        PartitionFeed counted = new PartitionFeed(queue, loop, wakeUps::incrementAndGet, share, limits, () -> settings);
        append("a");
        run(() -> counted.replenish(BATCH));
        StoredMessage message = onLoop(counted::next);
        run(() -> {
            counted.sent(message);
            counted.retryLater(message, Hold.REJECTED, Duration.ZERO);
        });
        await().until(counted::hasNext);
        StoredMessage again = onLoop(counted::next);
        int before = wakeUps.get();

        run(() -> counted.settle(again, Settlement.dropped(DropReason.EXPIRED)));

        assertThat(wakeUps).hasValue(before);
    }

    @Test
    void sendsOneMessagePerTopicIntervalAndTheLatestAfterIt() {
        settings = BridgeSettingsBuilder.to(1).topicInterval(NEVER).build(Path.of(""));
        append("a", "a", "b", "a", "a");

        assertThat(take(2)).containsExactly("0a", "2b");
        publish("0a", "2b");
        assertNothingToSend();
        assertThat(queue.settled())
                .containsEntry(1L, Settlement.dropped(DropReason.TOPIC_INTERVAL))
                .containsEntry(3L, Settlement.dropped(DropReason.TOPIC_INTERVAL));
        assertThat(onLoop(feed::backlog)).isEqualTo(1);
        assertThat(onLoop(feed::isBehind)).isFalse();

        run(() -> feed.endArrivalIntervals(NEVER::toMillis));
        assertThat(take(1)).containsExactly("4a");
        append("a");
        assertNothingToSend();
    }

    @Test
    void anUndeliveredMessageIsSentAgainWithinItsTopicInterval() {
        settings = BridgeSettingsBuilder.to(1).topicInterval(NEVER).build(Path.of(""));
        append("a", "b");
        take(2);
        refuse("1b", SOON);
        assertThat(take(1)).containsExactly("1b");

        run(this::loseConnection);

        assertThat(take(2)).containsExactly("0a", "1b");
    }

    @Test
    void keepLatestRetainsOnlyTheNewestMessageBehindARejectedOne() {
        settings = BridgeSettingsBuilder.to(1).keep(Keep.LATEST).build(Path.of(""));
        append("a");
        take(1);
        append("a", "a", "b");
        await("all are read")
                .until(() -> onLoop(() -> {
                    feed.replenish(BATCH);
                    return feed.backlog() == 3;
                }));
        refuse("0a", SOON);

        assertThat(take(2)).contains("3b").doesNotContain("1a");
    }

    /** Appends more than may be held, each message to a topic of its own; returns how many. */
    private int appendLarge(int size) {
        byte[] payload = new byte[size];
        int count = 3 * BOUND / size + 10;
        for (String topic : topics(count)) {
            queue.append(topic, payload);
        }
        return count;
    }

    /** The bytes that are handed out, once no more are. */
    private long readAhead(int batch) {
        for (int i = 0; i < 3; i++) {
            run(() -> feed.replenish(batch));
        }
        return queue.bytesHandedOut();
    }

    private void append(String... topics) {
        for (String topic : topics) {
            queue.append(topic, topic.getBytes(UTF_8));
        }
    }

    private static String[] topics(int count) {
        return IntStream.range(0, count).mapToObj(i -> "t" + i).toArray(String[]::new);
    }

    /** Sends so many messages, and no more, as they become due; returns them as offset and topic. */
    private List<String> take(int count) {
        List<String> taken = new ArrayList<>();
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(2)).until(() -> {
            run(() -> {
                feed.replenish(BATCH);
                while (taken.size() < count) {
                    StoredMessage message = feed.next();
                    if (message == null) {
                        break;
                    }
                    feed.sent(message);
                    sent.add(message);
                    taken.add(name(message));
                }
                feed.replenish(BATCH);
            });
            return taken.size() == count;
        });
        return taken;
    }

    private void assertNothingToSend() {
        assertNothingToSend(BATCH);
    }

    private void assertNothingToSend(int batch) {
        // Once for the pending tasks of the loop, and once for the tasks that those add.
        for (int i = 0; i < 2; i++) {
            StoredMessage message = onLoop(() -> {
                feed.replenish(batch);
                return feed.next();
            });
            assertThat(message).isNull();
        }
    }

    private void publish(String... names) {
        for (String name : names) {
            run(() -> feed.settle(message(name), Settlement.PUBLISHED));
        }
    }

    private void refuse(String name, Duration delay) {
        run(() -> feed.retryLater(inflight(name), Hold.REJECTED, delay));
    }

    private int attempt(String name) {
        return onLoop(() -> feed.failures(inflight(name)).attempts() + 1);
    }

    private StoredMessage inflight(String name) {
        assertThat(feed.inflight).as(name + " in flight").contains(message(name).offset());
        return message(name);
    }

    private List<StoredMessage> inflight() {
        Map<Long, StoredMessage> byOffset = new HashMap<>();
        sent.forEach(message -> byOffset.put(message.offset(), message));
        return feed.inflight.stream().map(byOffset::get).toList();
    }

    private StoredMessage message(String name) {
        return sent.stream()
                .filter(message -> name(message).equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " was not sent"));
    }

    private static String name(StoredMessage message) {
        return message.offset() + message.message().topic();
    }

    /** As if each message had been alone when the connection ended. */
    private void loseConnection() {
        inflight().forEach(message -> feed.interrupted(message, true));
        feed.rewind();
    }

    private void run(Runnable task) {
        onLoop(() -> {
            task.run();
            feed.recordPublished();
            return true;
        });
    }

    /** Runs on the feed's loop, failures included. */
    private <T> T onLoop(Supplier<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop.execute(() -> {
            try {
                result.complete(task.get());
            } catch (RuntimeException | AssertionError e) {
                result.completeExceptionally(e);
            }
        });
        return result.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    }
}
