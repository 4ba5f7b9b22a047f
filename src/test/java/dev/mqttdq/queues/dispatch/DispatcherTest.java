package dev.mqttdq.queues.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mqttdq.config.settings.MessageQueueSettings.DispatchStrategy;
import dev.mqttdq.queues.dispatch.DispatchFixture.Client;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DispatcherTest {

    private static final int WINDOW = 10;

    private final DispatchFixture queue = new DispatchFixture();

    @Test
    void dispatchesNothingWithoutConsumers() {
        queue.publish(5);

        assertThat(queue.store.due()).hasSize(5);
        assertThat(queue.store.asked()).isEmpty();
    }

    @Test
    void deliversEverythingInOrderToOneSubscriber() {
        Client client = queue.client("a");
        for (int i = 0; i < 100; i++) {
            queue.publish(1);
            client.acknowledge(i);
        }

        assertThat(client.offsets()).isEqualTo(LongStream.range(0, 100).boxed().toList());
        assertThat(queue.store.settled()).hasSize(100).containsValue(Settlement.PUBLISHED);
        assertThat(queue.counters.delivered.sum()).isEqualTo(100);
        assertThat(queue.counters.inflight.get()).isZero();
    }

    @Test
    void aCancelledMessageIsNotRedeliveredAndOccupiesTheWindowUntilItsResponse() {
        Client client = queue.client("a");
        queue.publish(WINDOW + 1);

        assertThat(queue.dispatcher.cancel(Set.of(0L, 1L, 99L))).isEqualTo(2);
        queue.loop.run();
        assertThat(client.received).hasSize(WINDOW);
        client.reject(0);
        assertThat(client.received).hasSize(WINDOW + 1);
        client.end();

        assertThat(queue.client("b").offsets()).hasSize(WINDOW - 1).doesNotContain(0L, 1L);
        assertThat(queue.store.settled().values()).hasSize(2).containsOnly(Settlement.dropped(DropReason.DELETED));
        assertThat(queue.counters.inflight).hasValue(WINDOW - 1);
    }

    @Test
    void aMessageThatAwaitsItsRetryShowsItsAttemptsAndCanBeCancelled() {
        Client client = queue.client("a");
        queue.publish(2);
        client.reject(0);
        assertThat(queue.dispatcher.deliveries(Set.of(0L, 1L, 2L)))
                .containsExactly(new DeliveryView("0-0", 1, null, 0), new DeliveryView("0-1", 1, "a", 0));

        assertThat(queue.dispatcher.cancel(Set.of(0L))).isOne();
        queue.pass(Duration.ofMinutes(1));

        assertThat(client.offsets()).containsExactly(0L, 1L);
    }

    @Test
    void sendsNoMoreThanTheWindow() {
        Client client = queue.client("a");
        queue.publish(WINDOW + 3);

        assertThat(client.received).hasSize(WINDOW);
        assertThat(queue.store.dispatched()).hasSize(WINDOW);
        client.acknowledge(4);
        assertThat(client.received).hasSize(WINDOW + 1);
    }

    @Test
    void readsNothingWithoutConsumerCapacity() {
        Client client = queue.client("a");
        queue.publish(WINDOW);
        int polls = queue.store.asked().size();
        queue.publish(50);

        assertThat(queue.store.asked()).hasSize(polls);
        assertThat(queue.store.due()).hasSize(50);
        client.acknowledgeAll();
        assertThat(queue.store.asked().get(polls)).isLessThanOrEqualTo(WINDOW);
    }

    @Test
    void roundRobinSharesMessagesEqually() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        for (int i = 0; i < 200; i++) {
            queue.publish(1);
            a.acknowledgeAll();
            b.acknowledgeAll();
        }

        assertThat(a.received).hasSize(100);
        assertThat(b.received).hasSize(100);
        assertThat(a.offsets()).allMatch(offset -> offset % 2 == 0);
    }

    @Test
    void choosesTheLeastBusy() {
        queue.reconfigure(DispatchStrategy.LEAST_INFLIGHT, WINDOW, -1);
        Client a = queue.client("a");
        queue.publish(3);
        Client b = queue.client("b");

        queue.publish(3);
        assertThat(b.received).hasSize(3);
        queue.publish(2);
        assertThat(a.received).hasSize(4);
        assertThat(b.received).hasSize(4);
    }

    @Test
    void randomStrategyReachesEveryConsumer() {
        queue.reconfigure(DispatchStrategy.RANDOM, 1000, -1);
        List<Client> clients =
                IntStream.range(0, 4).mapToObj(i -> queue.client("c" + i)).toList();
        queue.publish(400);

        assertThat(clients).allSatisfy(client -> assertThat(client.received).hasSizeBetween(60, 140));
    }

    @Test
    void appliesANewStrategyImmediately() {
        queue.reconfigure(DispatchStrategy.LEAST_INFLIGHT, WINDOW, -1);
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(2);
        a.acknowledgeAll();
        queue.publish(1);
        assertThat(a.received).hasSize(2);

        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, -1);
        queue.publish(4);
        assertThat(a.received).hasSize(4);
        assertThat(b.received).hasSize(3);
    }

    @Test
    void appliesANewWindowImmediately() {
        Client client = queue.client("a");
        queue.publish(100);

        queue.reconfigure(DispatchStrategy.RANDOM, 40, -1);
        assertThat(client.received).hasSize(40);
        queue.reconfigure(DispatchStrategy.RANDOM, 20, -1);
        LongStream.range(0, 20).forEach(client::acknowledge);
        assertThat(client.received).hasSize(40);
        client.acknowledge(20);
        assertThat(client.received).hasSize(41);
    }

    @Test
    void offersARejectedMessageToAnotherConsumerImmediately() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(1);
        a.reject(0);

        assertThat(b.offsets()).containsExactly(0L);
        assertThat(b.lastAttempt()).isEqualTo(2);
        assertThat(queue.counters.rejected.sum()).isEqualTo(1);
        b.acknowledge(0);
        assertThat(queue.store.settled()).containsEntry(0L, Settlement.PUBLISHED);
    }

    @Test
    void retriesARejectedMessageAfterTheIntervalWithoutOtherConsumers() {
        Client client = queue.client("a");
        queue.publish(1);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL.minusMillis(1));
        assertThat(client.received).hasSize(1);

        queue.pass(Duration.ofMillis(1));
        assertThat(client.offsets()).containsExactly(0L, 0L);
        assertThat(client.lastAttempt()).isEqualTo(2);
    }

    @Test
    void waitsForAFullConsumerInsteadOfRetryingImmediately() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(2 * WINDOW);
        a.reject(0);
        assertThat(b.received).hasSize(WINDOW);
        assertThat(a.received).hasSize(WINDOW);

        b.acknowledge(1);
        assertThat(b.offsets()).endsWith(0L);
        assertThat(a.received).hasSize(WINDOW);
    }

    @Test
    void retriesAMessageThatAllRejectedAfterTheInterval() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(1);
        a.reject(0);
        b.reject(0);
        assertThat(queue.counters.delivered.sum()).isEqualTo(2);

        queue.pass(DispatchFixture.INTERVAL);
        assertThat(queue.counters.delivered.sum()).isEqualTo(3);
    }

    @Test
    void offersADelayedMessageToANewConsumer() {
        Client a = queue.client("a");
        queue.publish(1);
        a.reject(0);

        assertThat(queue.client("b").offsets()).containsExactly(0L);
    }

    @Test
    void dispatchesOtherMessagesWhileARejectedOneIsDelayed() {
        Client client = queue.client("a");
        queue.publish(1);
        client.reject(0);
        queue.publish(3);

        assertThat(client.offsets()).containsExactly(0L, 1L, 2L, 3L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, WINDOW})
    void dispatchesOtherMessagesWhenPermanentRejectionsExceedTheWindow(int window) {
        queue.reconfigure(DispatchStrategy.RANDOM, window, -1);
        Client client = queue.client("a");
        queue.publish(2 * window + 20);
        for (int round = 0; round < 100; round++) {
            client.answer(offset -> offset >= 2L * window);
            queue.pass(DispatchFixture.INTERVAL);
        }

        assertThat(queue.store.settled()).hasSize(20);
    }

    @Test
    void dispatchesOtherMessagesWhenAllConsumersRejectSlowly() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(100);
        for (int round = 0; round < 100; round++) {
            a.answer(offset -> offset >= 50);
            queue.pass(DispatchFixture.INTERVAL.multipliedBy(2));
            b.answer(offset -> offset >= 50);
            queue.pass(DispatchFixture.INTERVAL.multipliedBy(2));
        }

        assertThat(queue.store.settled()).hasSize(50);
    }

    @Test
    void retriesEveryRejectedMessageEvenBeyondTheWindow() {
        Client client = queue.client("a");
        queue.publish(10 * WINDOW);
        for (int round = 0; round < 50; round++) {
            client.answer(offset -> false);
            queue.pass(DispatchFixture.INTERVAL);
        }

        assertThat(client.offsets()).hasSizeGreaterThan(20 * WINDOW);
        for (long offset = 0; offset < 10 * WINDOW; offset++) {
            assertThat(Collections.frequency(client.offsets(), offset)).isGreaterThan(1);
        }
    }

    @Test
    void triesEachConsumerOnceBeforeDelayingAMessage() {
        List<Client> clients =
                IntStream.range(0, 5).mapToObj(i -> queue.client("c" + i)).toList();
        queue.publish(1);
        clients.forEach(client -> {
            queue.pass(DispatchFixture.INTERVAL.multipliedBy(2));
            client.answer(offset -> false);
        });

        assertThat(clients).allSatisfy(client -> assertThat(client.received).hasSize(1));
    }

    @Test
    void retriesMessagesRejectedTogetherInOrder() {
        Client client = queue.client("a");
        queue.publish(2);
        client.reject(1);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL);

        assertThat(client.offsets()).containsExactly(0L, 1L, 0L, 1L);
    }

    @Test
    void redeliversTheMessagesOfAnEndedSubscriptionImmediately() {
        Client a = queue.client("a");
        queue.publish(5);
        a.acknowledge(2);
        Client b = queue.client("b");
        a.end();

        assertThat(b.offsets()).containsExactly(0L, 1L, 3L, 4L);
        assertThat(b.received).allMatch(delivery -> delivery.attempt() == 2);
        assertThat(queue.counters.inflight.get()).isEqualTo(4);
        assertThat(queue.counters.consumers.get()).isEqualTo(1);
    }

    @Test
    void requeuesTheMessagesOfTheLastSubscriptionWhenItEnds() {
        Client a = queue.client("a");
        queue.publish(3);
        a.end();

        assertThat(queue.store.due()).containsExactly(0L, 1L, 2L);
        assertThat(queue.counters.inflight.get()).isZero();
        assertThat(queue.client("b").received)
                .extracting(Delivery::offset, Delivery::attempt)
                .containsExactly(tuple(0L, 2), tuple(1L, 2), tuple(2L, 2));
    }

    @Test
    void keepsMessagesThatArriveAfterTheLastSubscriptionEnded() {
        Client a = queue.client("a");
        a.end();
        queue.publish(3);

        assertThat(queue.store.due()).containsExactly(0L, 1L, 2L);
        assertThat(a.received).isEmpty();
    }

    @Test
    void ignoresAcknowledgementsFromAnEndedSubscription() {
        Client a = queue.client("a");
        queue.publish(1);
        a.end();
        Client b = queue.client("b");
        a.acknowledge(0);
        a.reject(0);

        assertThat(queue.store.settled()).isEmpty();
        assertThat(queue.store.dispatched()).containsExactly(0L);
        a.ready(5);
        queue.publish(1);
        assertThat(a.received).hasSize(1);
        assertThat(b.received).hasSize(2);
    }

    @Test
    void releasesAnEndedSubscription() {
        Client a = queue.client("a");
        queue.publish(1);
        a.reject(0);
        a.end();

        assertThat(a.consumer).hasFieldOrPropertyWithValue("subscriber", null);
    }

    @Test
    void ignoresAnAcknowledgementOfAnotherConsumersMessage() {
        Client a = queue.client("a");
        Client b = queue.client("b");
        queue.publish(1);
        a.reject(0);
        a.acknowledge(0);

        assertThat(b.received).hasSize(1);
        assertThat(queue.store.settled()).isEmpty();
    }

    @Test
    void ignoresAnAcknowledgementFromAnEarlierAttachment() {
        Client earlier = queue.client("a");
        queue.publish(1);
        earlier.end();
        Client again = queue.client("a");
        earlier.acknowledge(0);
        assertThat(queue.store.settled()).isEmpty();

        again.acknowledge(0);
        assertThat(queue.store.settled()).containsOnlyKeys(0L);
    }

    @Test
    void triesOtherConsumersWhenOneRefuses() {
        Client a = queue.client("a");
        a.capacity = 2;
        Client b = queue.client("b");
        queue.publish(8);

        assertThat(a.received).hasSize(2);
        assertThat(b.received).hasSize(6);
    }

    @Test
    void requeuesRefusedMessagesAndResumesInOrderWhenCapacityIsFree() {
        Client client = queue.client("a");
        client.capacity = 2;
        queue.publish(8);
        assertThat(queue.store.dispatched()).containsExactly(0L, 1L);
        assertThat(queue.store.due()).hasSize(6);

        client.ready(3);
        assertThat(client.offsets()).containsExactly(0L, 1L, 2L, 3L, 4L);
        assertThat(queue.store.dispatched()).hasSize(5);
    }

    @Test
    void readsSmallBatchesForAClientThatRefuses() {
        Client client = queue.client("a");
        client.capacity = 1;
        queue.publish(8);
        int polls = queue.store.asked().size();
        client.ready(1);

        assertThat(queue.store.asked().subList(polls, queue.store.asked().size()))
                .startsWith(1);
        assertThat(client.offsets()).containsExactly(0L, 1L);
    }

    @Test
    void givesAnOversizedMessageToAnotherConsumerWithoutCountingAnAttempt() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, 1);
        Client small = queue.client("small");
        small.tooLarge = offset -> offset == 0;
        Client large = queue.client("large");
        queue.publish(1);

        assertThat(large.offsets()).containsExactly(0L);
        assertThat(large.lastAttempt()).isEqualTo(1);
        assertThat(queue.counters.delivered.sum()).isEqualTo(1);
        assertThat(queue.counters.rejected.sum()).isZero();
        assertThat(queue.counters.inflight.get()).isEqualTo(1);
    }

    @Test
    void retriesARejectedMessageThatIsTooLargeForTheOtherConsumer() {
        Client small = queue.client("small");
        small.tooLarge = offset -> true;
        Client large = queue.client("large");
        queue.publish(1);
        large.reject(0);
        assertThat(small.refused).isEqualTo(1);

        queue.pass(DispatchFixture.INTERVAL);
        assertThat(large.offsets()).containsExactly(0L, 0L);
        assertThat(large.lastAttempt()).isEqualTo(2);
    }

    @Test
    void keepsAnOversizedMessageForANewConsumerAndDispatchesOthers() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, 2, 1);
        Client small = queue.client("small");
        small.tooLarge = offset -> offset < 5;
        queue.publish(7);

        assertThat(small.offsets()).containsExactly(5L, 6L);
        assertThat(small.refused).isEqualTo(5);
        assertThat(queue.store.settled()).isEmpty();
        assertThat(queue.counters.inflight.get()).isEqualTo(2);

        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, 1);
        assertThat(queue.client("large").offsets()).containsExactly(0L, 1L, 2L, 3L, 4L);
    }

    @Test
    void periodicallyChecksOversizedMessagesForExpiry() {
        Client small = queue.client("small");
        small.tooLarge = offset -> true;
        queue.publishExpiring(1);
        queue.pass(Duration.ofMinutes(1));

        assertThat(queue.store.settled()).containsEntry(0L, Settlement.dropped(DropReason.EXPIRED));
    }

    @Test
    void dropsAMessageDeliveredTooOften() {
        queue.reconfigure(DispatchStrategy.RANDOM, WINDOW, 2);
        Client client = queue.client("a");
        queue.publish(1);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL);
        client.reject(0);

        assertThat(client.received).hasSize(2);
        assertThat(queue.store.settled()).containsEntry(0L, Settlement.dropped(DropReason.MAX_DELIVERIES));
        assertThat(queue.counters.inflight.get()).isZero();
    }

    @Test
    void aDisconnectCountsOnlyOnceTheMessageWasTriedAlone() {
        queue.reconfigure(DispatchStrategy.RANDOM, WINDOW, 1);
        Client client = queue.client("a");
        queue.publish(3);

        client.end();
        assertThat(queue.deadLetters).isEmpty();
        Client restarted = queue.client("a");
        assertThat(restarted.offsets()).containsExactly(0L);
        restarted.end();

        assertThat(queue.deadLetters)
                .singleElement()
                .satisfies(letter -> assertThat(letter.detail()).startsWith("a "));
        assertThat(queue.store.settled()).containsOnlyKeys(0L);
        Client next = queue.client("b");
        next.acknowledge(1);
        assertThat(next.offsets()).containsExactly(1L, 2L);
    }

    @Test
    void suspectsGoToABusyConsumerIfNoneBecomesIdle() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, 1);
        Client crashing = queue.client("a");
        Client busy = queue.client("b");
        queue.publish(3);

        crashing.end();
        queue.publish(1);
        assertThat(busy.offsets()).containsExactly(1L, 3L);
        queue.pass(Duration.ofSeconds(10));
        assertThat(busy.offsets()).containsExactly(1L, 3L, 0L, 2L);
    }

    @Test
    void losesNothingIfOneWorkerRejectsEverythingAndOthersAreSlow() {
        queue.reconfigure(DispatchStrategy.RANDOM, WINDOW, 3);
        Client broken = queue.client("broken");
        Client slow = queue.client("slow");
        queue.publish(60);
        for (int round = 0; round < 200; round++) {
            broken.answer(offset -> false);
            if (round % 2 == 0) {
                slow.acknowledgeNext();
            }
            queue.pass(DispatchFixture.INTERVAL);
        }

        assertThat(queue.deadLetters).isEmpty();
        assertThat(queue.store.settled()).hasSize(60).containsValue(Settlement.PUBLISHED);
    }

    @Test
    void losesNothingIfOneWorkerDisconnectsOnEveryMessageAndOthersAreSlow() {
        queue.reconfigure(DispatchStrategy.RANDOM, WINDOW, 3);
        Client slow = queue.client("slow");
        queue.publish(60);
        for (int round = 0; round < 200; round++) {
            queue.client("broken").end();
            if (round % 2 == 0) {
                slow.acknowledgeNext();
            }
            queue.pass(Duration.ofMillis(10));
        }

        assertThat(queue.deadLetters).isEmpty();
        assertThat(queue.store.settled()).hasSize(60).containsValue(Settlement.PUBLISHED);
    }

    @Test
    void deadLettersARejectedMessageWhileAnotherConsumerHangs() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, 1, 3);
        Client hung = queue.client("hung");
        queue.publish(1);
        Client worker = queue.client("worker");
        queue.publish(1);
        for (int second = 0; second < 60; second++) {
            worker.answer(offset -> false);
            queue.pass(Duration.ofSeconds(1));
        }

        assertThat(hung.offsets()).containsExactly(0L);
        assertThat(queue.deadLetters)
                .singleElement()
                .satisfies(letter -> assertThat(letter.attempts()).isEqualTo(3));
        assertThat(queue.store.settled()).containsOnlyKeys(1L);
    }

    @Test
    void deadLettersARejectedMessageThatIsTooLargeForTheOtherConsumer() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, 3);
        Client small = queue.client("small");
        small.tooLarge = offset -> true;
        Client worker = queue.client("worker");
        queue.publish(1);
        for (int round = 0; round < 10; round++) {
            worker.answer(offset -> false);
            queue.pass(Duration.ofSeconds(1));
        }

        assertThat(queue.deadLetters).hasSize(1);
    }

    @Test
    void aClosedDispatcherReportsNoRetries() {
        Client worker = queue.client("worker");
        queue.publish(1);
        for (int second = 0; second < 15; second++) {
            worker.answer(offset -> false);
            queue.pass(Duration.ofSeconds(1));
        }
        assertThat(queue.counters.findings).hasSize(1);

        queue.dispatcher.close();
        queue.pass(Duration.ofSeconds(2));

        assertThat(queue.counters.findings).isEmpty();
    }

    @Test
    void appliesAShorterAckTimeoutImmediately() {
        queue.expectAnswersWithin(Duration.ofHours(1));
        queue.client("hung");
        queue.publish(1);
        Client other = queue.client("other");
        queue.expectAnswersWithin(Duration.ofSeconds(5));
        queue.pass(Duration.ofSeconds(5));

        assertThat(other.offsets()).containsExactly(0L);
    }

    @Test
    void backsOffBetweenAttemptsUpToAMaximum() {
        Client client = queue.client("a");
        queue.publish(1);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL.multipliedBy(2).minusMillis(1));
        assertThat(client.received).hasSize(2);
        queue.pass(Duration.ofMillis(1));
        assertThat(client.received).hasSize(3);

        for (int attempt = 4; attempt < 20; attempt++) {
            client.reject(0);
            queue.pass(Duration.ofSeconds(30));
            assertThat(client.received).hasSize(attempt);
        }
    }

    @Test
    void redeliversAfterTheAckTimeoutAndWaitsForTheNewConsumer() {
        queue.expectAnswersWithin(Duration.ofSeconds(5));
        Client hung = queue.client("hung");
        queue.publish(2);
        Client other = queue.client("other");
        queue.pass(Duration.ofSeconds(4));
        assertThat(other.received).isEmpty();

        queue.pass(Duration.ofSeconds(1));
        assertThat(other.offsets()).containsExactly(0L, 1L);
        assertThat(queue.counters.inflight.get()).isEqualTo(2);
        hung.acknowledge(0);
        assertThat(queue.store.settled()).isEmpty();
        other.acknowledgeAll();
        assertThat(queue.store.settled()).containsOnlyKeys(0L, 1L);
    }

    @Test
    void sendsNoMoreToAConsumerThatNeverAcknowledges() {
        queue.expectAnswersWithin(Duration.ofSeconds(5));
        Client hung = queue.client("hung");
        queue.publish(3 * WINDOW);
        Client other = queue.client("other");
        for (int second = 0; second < 20; second++) {
            queue.pass(Duration.ofSeconds(1));
            other.acknowledgeAll();
        }

        assertThat(hung.received).hasSize(WINDOW);
        assertThat(other.received).hasSize(3 * WINDOW);
        assertThat(queue.deadLetters).isEmpty();
        hung.acknowledgeAll();
        queue.publish(20);
        assertThat(hung.received).hasSizeGreaterThan(WINDOW);
    }

    @Test
    void countsAnUnacknowledgedDeliveryOfAnEndedSubscription() {
        queue.reconfigure(DispatchStrategy.RANDOM, WINDOW, 1);
        Client client = queue.client("a");
        queue.publish(1);
        client.end();

        assertThat(queue.store.settled()).containsEntry(0L, Settlement.dropped(DropReason.MAX_DELIVERIES));
    }

    @Test
    void flagsPossibleRedeliveriesAfterACrash(@TempDir Path directory) {
        Path mark = directory.resolve("mark");
        DispatchFixture crashed = new DispatchFixture(mark);
        crashed.client("a");
        crashed.publish(3);

        DispatchFixture next = new DispatchFixture(mark);
        next.publish(5);
        assertThat(next.client("a").received).extracting(Delivery::attempt).containsExactly(2, 2, 2, 1, 1);
        assertThat(next.client("a").received).isEmpty();
    }

    @Test
    void neverDeliversAnExpiredMessage() {
        queue.publishExpiring(10);
        queue.publishExpiring(60);
        queue.pass(Duration.ofSeconds(10));
        Client client = queue.client("a");

        assertThat(client.offsets()).containsExactly(1L);
        assertThat(queue.store.settled()).containsEntry(0L, Settlement.dropped(DropReason.EXPIRED));
        assertThat(client.received.get(0).message().properties().messageExpiry())
                .isEqualTo(50);
    }

    @Test
    void pauseStopsDispatchingAndReportsWhenNothingIsInFlight() {
        Client client = queue.client("a");
        queue.publish(2);
        AtomicBoolean answered = new AtomicBoolean();
        queue.dispatcher.pause(() -> answered.set(true));
        queue.publish(3);
        client.acknowledge(0);
        assertThat(answered).isFalse();

        client.acknowledge(1);
        assertThat(answered).isTrue();
        assertThat(client.received).hasSize(2);
        assertThat(queue.store.due()).hasSize(3);
    }

    @Test
    void isFairToManySubscribers() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, 1, -1);
        List<Client> clients =
                IntStream.range(0, 100).mapToObj(i -> queue.client("c" + i)).toList();
        queue.publish(1000);
        while (queue.store.settled().size() < 1000) {
            clients.forEach(Client::acknowledgeAll);
        }

        assertThat(clients).allSatisfy(client -> assertThat(client.received).hasSize(10));
    }

    @Test
    void aSubscriberThatReportsRoomGetsTheWaitingMessage() {
        Client client = queue.client("a");
        client.capacity = 0;
        queue.publish(1);

        client.capacity = 1;
        client.onCapacity.run();
        queue.loop.run();

        assertThat(client.offsets()).containsExactly(0L);
    }

    @Test
    void aConsumerThatLeavesWithRoomGetsNoFurtherMessage() {
        queue.client("gone").end();
        Client staying = queue.client("staying");

        queue.publish(4);

        assertThat(staying.received).hasSize(4);
    }

    @Test
    void eachRejectedMessageIsRetriedWhenItIsDue() {
        Client client = queue.client("a");
        queue.publish(2);
        client.reject(0);
        queue.pass(DispatchFixture.INTERVAL.dividedBy(2));
        client.reject(1);

        queue.pass(DispatchFixture.INTERVAL.dividedBy(2));
        queue.pass(DispatchFixture.INTERVAL);

        assertThat(client.offsets()).containsExactly(0L, 1L, 0L, 1L);
    }

    @Test
    void aTimeoutCountsOnlyAgainstTheOldestMessageOfAConsumer() {
        queue.dispatcher.reconfigure(DispatchFixture.settings(
                Map.of("lastValue", false, "ackTimeout", Duration.ofSeconds(1), "maxDeliveries", 1)));
        queue.client("a");
        queue.publish(3);

        queue.pass(Duration.ofSeconds(1));

        assertThat(queue.store.settled()).containsOnlyKeys(0L);
    }

    @Test
    void aMessageThatOutlivesTwoConsumersGoesToAThirdWithRoomAtOnce() {
        queue.publish(1);
        queue.client("a").end();
        Client second = queue.client("b");
        Client third = queue.client("c");

        second.end();

        assertThat(third.offsets()).containsExactly(0L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"idle", "disconnect", "timeout"})
    void aPauseCompletesWithNothingInFlightAndAResumeContinues(String how) {
        queue.expectAnswersWithin(Duration.ofSeconds(1));
        Client client = queue.client("a");
        queue.publish(how.equals("idle") ? 0 : 1);
        CompletableFuture<Void> paused = new CompletableFuture<>();
        queue.dispatcher.pause(() -> paused.complete(null));
        if (how.equals("disconnect")) {
            client.end();
        } else {
            queue.pass(Duration.ofSeconds(1));
        }
        assertThat(paused).isDone();

        Client next = queue.client("b");
        queue.publish(4 * WINDOW);
        assertThat(next.received).isEmpty();
        queue.dispatcher.resume();
        queue.loop.run();
        assertThat(next.received).hasSize(WINDOW);
    }

    @Test
    void readsAgainOnceTheMaximumOfDelayedMessagesIsDue() {
        queue.publish(Redelivery.MAX_HELD + 100);
        Client client = queue.client("a");
        for (int i = 0; i < client.received.size(); i++) {
            client.received.get(i).onResponse().accept(0x80);
            queue.loop.run();
        }
        int rejected = client.received.size();
        assertThat(rejected).isBetween(Redelivery.MAX_HELD, Redelivery.MAX_HELD + WINDOW);

        queue.pass(DispatchFixture.INTERVAL);

        assertThat(client.received).hasSize(rejected + WINDOW);
    }

    @Test
    void aMessageThatEndsItsOnlyConsumerEachTimeReachesMaxDeliveries() {
        queue.reconfigure(DispatchStrategy.ROUND_ROBIN, WINDOW, 4);
        queue.publish(1);
        for (int attempt = 0; attempt < 4; attempt++) {
            Client client = queue.client("a");
            queue.pass(Duration.ofMinutes(1));
            client.end();
        }

        assertThat(queue.deadLetters).hasSize(1);
    }
}
