package dev.mqttdq.queues;

import dev.mqttdq.config.MessageQueueSettings;
import dev.mqttdq.egress.DeadLetter;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.queues.DeliveryHistory.Entry;
import dev.mqttdq.queues.DeliveryHistory.Failures;
import dev.mqttdq.queues.QueueSubscriptions.Answer;
import dev.mqttdq.queues.QueueSubscriptions.Delivery;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Hands a queue's messages to its consumers, each to one of them, until one has consumed it.
 *
 * <p>Nothing is read from the disk that nobody has room for, and what turns out to have no taker goes back at once; so what
 * is handed out by the store is sent, but for a moment. Of a message that was sent only the offset is kept: for every
 * further attempt it is given back to the store and read again.
 *
 * <p>Order: as stored, as long as one consumer takes all and rejects nothing. A rejected message is offered to each other
 * consumer that has room, then it waits, and then it is offered by turns with messages that are new. So it does not hold up
 * others, however often it is rejected, except when {@link #MOST_HELD} of them wait. One that is too large for a client is
 * not for that, and waits in the same way where it is for nobody; to have offered it is no attempt.
 *
 * <p>A message may be delivered twice: its consumer went away without an answer, or the process ended before the answer was
 * on disk. It is given up when it has expired, and becomes a dead letter when {@code max_deliveries} attempts failed: it was
 * rejected, or its consumer went away when it had no older one. What was only sent ahead does not count. Failures are counted in
 * memory; a restart begins anew. A consumer that hangs keeps none of the others' failures from counting for long.
 *
 * <p>Belongs to the queue's loop, on which everything here is called.
 */
final class Dispatcher {

    /** Messages that may wait after a rejection, or for somebody who can read them. */
    static final int MOST_HELD = 10_000;

    /** How long a message waits that nobody can read; who comes meanwhile is offered it at once. */
    private static final Duration UNREADABLE_WAIT = Duration.ofSeconds(10);

    /** The longest that is waited for another attempt, unless {@code redispatch_interval} is longer. */
    private static final Duration LONGEST_BACK_OFF = Duration.ofSeconds(30);

    /** Who had no room for a message that waited for so long is not waited for any more before its failures count. */
    private static final Duration PATIENCE_WITH_OTHERS = Duration.ofSeconds(10);

    private static final long BATCH_BYTES = 4L << 20;

    private final PartitionQueue store;
    private final Surroundings surroundings;
    private final Counters counters;
    private final TaskLoop loop;
    private final Set<Consumer> consumers = new LinkedHashSet<>();
    private final DeliveryHistory history = new DeliveryHistory();
    private final ReadyConsumers ready;
    private MessageQueueSettings settings;
    private boolean polling;
    private boolean paused;
    /** Looks for what is not acknowledged in time; null while there is none. */
    private @Nullable Future<?> watch;

    private Runnable answered = () -> {};
    private Future<?> timer = CompletableFuture.completedFuture(null);

    /** What a dispatcher counts, from the start of the process on. Any thread may read. */
    static final class Counters {

        final LongAdder delivered = new LongAdder();
        final LongAdder rejected = new LongAdder();
        final AtomicInteger consumers = new AtomicInteger();
        final AtomicInteger inflight = new AtomicInteger();
    }

    /** Threads, clocks and chance, and who keeps what is given up, and runs the task when it has it. */
    record Surroundings(
            TaskLoop loop,
            InstantSource wallClock,
            RandomGenerator random,
            BiConsumer<DeadLetter, Runnable> deadLetters,
            String queueId,
            SentMark sent) {}

    Dispatcher(MessageQueueSettings settings, PartitionQueue store, Surroundings surroundings, Counters counters) {
        this.settings = settings;
        this.store = store;
        this.surroundings = surroundings;
        this.counters = counters;
        loop = surroundings.loop();
        ready = new ReadyConsumers(settings, surroundings.random());
    }

    /** Follows new settings from the next message on. */
    void reconfigure(MessageQueueSettings next) {
        settings = next;
        ready.reconfigure(next, consumers);
        if (watch != null) {
            // It may be for a longer time than is allowed now.
            watch.cancel(false);
            watch = null;
        }
        expire();
        replenish();
    }

    void attach(Consumer consumer) {
        consumers.add(consumer);
        counters.consumers.set(consumers.size());
        roomMayBe(consumer);
    }

    /** What the consumer has not answered goes to others. */
    void detach(Consumer consumer) {
        if (!consumers.remove(consumer)) {
            return;
        }
        counters.consumers.set(consumers.size());
        ready.remove(consumer);
        Map.Entry<Long, Consumer.Sent> oldest = consumer.oldest();
        SortedMap<Long, Integer> abandoned = consumer.abandon();
        counters.inflight.addAndGet(-abandoned.size());
        abandoned.forEach((offset, attempt) -> {
            if (oldest != null && offset.equals(oldest.getKey())) {
                lost(consumer, offset, attempt);
            } else {
                // Nothing says that this attempt has failed.
                history.remember(
                        Entry.dueToAnyone(offset, attempt, history.of(offset, 0).failures()));
                store.release(offset);
            }
        });
        tellIfAnswered();
        replenish();
    }

    /** A consumer may have ended by it. The first time it keeps its place; later it holds up nothing. */
    private void lost(Consumer consumer, long offset, int attempt) {
        Entry failed = failed(consumer, offset, attempt);
        if (givenUp(failed, consumer.clientId() + " disconnected without acknowledging it")) {
            return;
        }
        Failures failures = failed.failures();
        if (failures.waits() == 0 || ready.hasRoom(Set.of())) {
            history.remember(Entry.dueToAnyone(offset, attempt, failures.waited()));
            store.release(offset);
        } else {
            Entry held = failed.heldUntil(loop.nanoTime() + backOff(failures.waits() - 1));
            history.remember(held);
            hold(held);
        }
    }

    private Entry failed(Consumer consumer, long offset, int attempt) {
        Entry before = history.of(offset, 0);
        int waits = before.failures().waits();
        boolean waitedForOthers = waits > 0 && backOff(waits - 1) >= PATIENCE_WITH_OTHERS.toNanos();
        List<Consumer> others = waitedForOthers
                ? List.of()
                : consumers.stream()
                        .filter(other -> !before.excluded().contains(other))
                        .toList();
        return before.failed(attempt, before.failures().by(consumer.clientId(), others));
    }

    private void answered(Consumer consumer, long offset, int attempt, boolean consumed) {
        if (consumer.answered(offset, attempt)) {
            counters.inflight.decrementAndGet();
            if (consumed) {
                end(offset, Settlement.PUBLISHED);
            } else {
                counters.rejected.increment();
                refused(consumer, failed(consumer, offset, attempt), "rejected it");
            }
        }
        roomMayBe(consumer);
    }

    /** One consumer does not take it: others may, and later anyone. */
    private void refused(Consumer consumer, Entry known, String why) {
        if (givenUp(known, consumer.clientId() + " " + why)) {
            return;
        }
        long until = loop.nanoTime() + backOff(known.failures().waits());
        Entry before = known.notFor(consumer, consumers, until);
        history.remember(before);
        if (ready.hasRoom(before.excluded())) {
            store.release(before.offset());
        } else {
            hold(before);
        }
    }

    private long backOff(int waits) {
        long interval = settings.redispatchInterval().toNanos();
        long longest = LONGEST_BACK_OFF.toNanos();
        return interval >= longest ? interval : Math.min(longest, interval << Math.min(waits, 20));
    }

    /**
     * Has others get what was not acknowledged within {@code ack_timeout}, and looks again when the next may be due. Of what a
     * consumer has, only the oldest counts as failed: it may not have begun with the others.
     */
    private void expire() {
        long timeout = settings.ackTimeout().toNanos();
        if (timeout == 0 || watch != null) {
            return;
        }
        long now = loop.nanoTime();
        long next = Long.MAX_VALUE;
        for (Consumer consumer : List.copyOf(consumers)) {
            boolean first = true;
            Map.Entry<Long, Consumer.Sent> oldest = consumer.oldest();
            while (oldest != null && oldest.getValue().since() + timeout - now <= 0) {
                long offset = oldest.getKey();
                int attempt = consumer.expired(offset);
                counters.inflight.decrementAndGet();
                Entry before = history.of(offset, 0);
                refused(
                        consumer,
                        first ? failed(consumer, offset, attempt) : before.failed(attempt, before.failures()),
                        "did not acknowledge it in time");
                first = false;
                oldest = consumer.oldest();
            }
            if (oldest != null) {
                next = Math.min(next, oldest.getValue().since() + timeout - now);
            }
        }
        if (next < Long.MAX_VALUE) {
            watch = loop.schedule(Duration.ofNanos(next), () -> {
                watch = null;
                expire();
                tellIfAnswered();
                replenish();
            });
        }
    }

    void ready(Consumer consumer) {
        consumer.ready();
        roomMayBe(consumer);
    }

    /** Hands nothing out any more; tells when all that was sent is answered. */
    void pause(Runnable whenAnswered) {
        answered = whenAnswered;
        paused = true;
        tellIfAnswered();
    }

    /** Hands out again. */
    void resume() {
        paused = false;
        answered = () -> {};
        replenish();
    }

    /** Who consumes, and what each has. */
    List<ConsumerView> consumers() {
        return consumers.stream()
                .map(consumer -> consumer.view(loop.nanoTime()))
                .toList();
    }

    private void tellIfAnswered() {
        if (paused && counters.inflight.get() == 0) {
            answered.run();
        }
    }

    private void roomMayBe(Consumer consumer) {
        if (!consumers.contains(consumer)) {
            return;
        }
        ready.update(consumer);
        history.takeFor(consumer, ready.room(consumer)).forEach(store::release);
        tellIfAnswered();
        replenish();
    }

    private void replenish() {
        if (polling || paused || history.held() >= MOST_HELD) {
            return;
        }
        int room = ready.room(Consumer.MOST_AT_ONCE);
        if (room > 0) {
            polling = true;
            store.poll(room, BATCH_BYTES, batch -> loop.execute(() -> arrived(batch)));
        }
    }

    private void arrived(List<StoredMessage> batch) {
        polling = false;
        surroundings.sent().reach(batch, surroundings.wallClock().millis());
        batch.forEach(this::dispatch);
        replenish();
    }

    private void dispatch(StoredMessage stored) {
        long offset = stored.offset();
        // What was delivered before a restart counts as delivered once.
        Entry before = history.of(offset, surroundings.sent().isBefore(stored) ? 1 : 0);
        if (paused) {
            store.release(offset);
            return;
        }
        if (givenUp(before, "max_deliveries was lowered")) {
            return;
        }
        Optional<BridgeMessage> message =
                stored.message().unexpired(surroundings.wallClock().millis());
        if (message.isEmpty()) {
            end(offset, Settlement.dropped(DropReason.EXPIRED));
            return;
        }
        offer(before, message.get());
    }

    /** Offers a message to one after another; where nobody takes it, it is held back, or waits for room on disk. */
    private void offer(Entry known, BridgeMessage message) {
        Entry before = known;
        long offset = before.offset();
        Consumer consumer;
        while ((consumer = ready.next(before.excluded())) != null) {
            switch (offered(offset, message, before.attempts() + 1, consumer)) {
                case SENT -> {
                    counters.delivered.increment();
                    counters.inflight.incrementAndGet();
                    ready.served(consumer);
                    expire();
                    return;
                }
                case NO_ROOM -> ready.update(consumer);
                case TOO_LARGE -> {
                    // It is no attempt, and who has rejected it is asked again no later than without it.
                    long wait = Math.max(
                            UNREADABLE_WAIT.toNanos(),
                            settings.redispatchInterval().toNanos());
                    long until = before.excluded().isEmpty() ? loop.nanoTime() + wait : before.until();
                    before = before.notFor(consumer, consumers, until);
                    history.remember(before);
                }
            }
        }
        if (ready.hasRoom(Set.of())) {
            hold(before);
        } else {
            store.release(offset);
        }
    }

    private Answer offered(long offset, BridgeMessage message, int attempt, Consumer consumer) {
        return consumer.offer(
                new Delivery(
                        offset,
                        surroundings.queueId() + "-" + surroundings.sent().messageId(offset, message),
                        settings.topicForm(),
                        message,
                        attempt,
                        consumed -> loop.execute(() -> answered(consumer, offset, attempt, consumed))),
                loop.nanoTime(),
                () -> loop.execute(() -> ready(consumer)));
    }

    /** Keeps a message from those who rejected it, or cannot read it, until somebody else has room, or for the interval. */
    private void hold(Entry before) {
        history.hold(before);
        wakeWhenDue();
    }

    private void wakeWhenDue() {
        timer.cancel(false);
        history.untilNextIsDue(loop.nanoTime()).ifPresent(delay -> timer = loop.schedule(delay, this::wake));
    }

    private void wake() {
        history.takeDue(loop.nanoTime()).forEach(store::retry);
        wakeWhenDue();
        replenish();
    }

    /** Makes a message a dead letter if it has failed too often; it stays handed out until it is kept there. */
    private boolean givenUp(Entry message, String why) {
        int failures = message.failures().count();
        if (settings.maxDeliveries() < 0 || failures < settings.maxDeliveries()) {
            return false;
        }
        long offset = message.offset();
        long now = surroundings.wallClock().millis();
        store.fetch(
                offset,
                found -> found.forEach(stored -> surroundings
                        .deadLetters()
                        .accept(
                                new DeadLetter(stored.message(), DropReason.MAX_DELIVERIES, failures, why, now),
                                () -> loop.execute(() -> end(offset, Settlement.dropped(DropReason.MAX_DELIVERIES))))));
        return true;
    }

    private void end(long offset, Settlement settlement) {
        history.forget(offset);
        store.settle(offset, settlement);
    }
}
