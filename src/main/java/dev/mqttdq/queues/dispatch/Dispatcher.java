package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.queues.dispatch.DeliveryHistory.DeliveryState;
import dev.mqttdq.queues.dispatch.DeliveryHistory.Failures;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Answer;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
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
 * Delivers each message of a queue to one consumer at a time, until one acknowledges it.
 *
 * <p>It reads only as many messages as the consumers have room for, and returns any that no consumer accepts to the
 * store at once. Only the offset of a message in flight is kept; each further attempt reads it again.
 *
 * <p>Messages keep their stored order if one consumer acknowledges all of them. A rejected message is offered to each
 * other consumer with room, then delayed, and then alternates with new messages. It therefore blocks no others unless
 * {@link #MAX_HELD} are delayed. A message that is too large for every client is delayed in the same way, which does
 * not count as an attempt.
 *
 * <p>A message is duplicated if its consumer disconnects without acknowledging it, or the process ends before the
 * settlement is durable. It is dropped when it expires, and dead-lettered after {@code max_deliveries} failures. A
 * failure is a rejection, or a disconnect while it was the consumer's oldest message; prefetched messages do not count.
 * Failures are counted in memory only. A hung consumer delays the counting of other consumers' failures only briefly.
 *
 * <p>It is running or {@linkplain #pause paused}. Confined to the queue's loop.
 */
public final class Dispatcher {

    /** The maximum number of messages that are delayed after a rejection, or for their size. */
    static final int MAX_HELD = 10_000;

    /** The delay for a message that is too large for every consumer. A new consumer is offered it at once. */
    private static final Duration TOO_LARGE_DELAY = Duration.ofSeconds(10);

    /** The maximum retry delay, unless {@code redispatch_interval} is longer. */
    private static final Duration MAX_BACK_OFF = Duration.ofSeconds(30);

    /** After this delay, failures count even if another consumer has not had room to try the message. */
    private static final Duration MAX_WAIT_FOR_OTHERS = Duration.ofSeconds(10);

    private static final long BATCH_BYTES = 4L << 20;

    private final PartitionQueue store;
    private final Context context;
    private final Counters counters;
    private final TaskLoop loop;
    private final Set<Consumer> consumers = new LinkedHashSet<>();
    private final DeliveryHistory history = new DeliveryHistory();
    private final ReadyConsumers ready;
    private MessageQueueSettings settings;
    private boolean polling;
    private boolean paused;
    /** The timer for {@code ack_timeout}; null while nothing is in flight. */
    private @Nullable Future<?> ackTimer;

    private Runnable onDrained = () -> {};
    private Future<?> retryTimer = CompletableFuture.completedFuture(null);

    /** The queue's counters since the start of the process. Any thread may read them. */
    public static final class Counters {

        public final LongAdder delivered = new LongAdder();
        public final LongAdder rejected = new LongAdder();
        public final AtomicInteger consumers = new AtomicInteger();
        public final AtomicInteger inflight = new AtomicInteger();
    }

    /**
     * The services that the queue provides.
     *
     * @param deadLetters stores a dead letter, and runs the callback once that is durable
     */
    public record Context(
            TaskLoop loop,
            InstantSource wallClock,
            RandomGenerator random,
            BiConsumer<DeadLetter, Runnable> deadLetters,
            String queueId,
            SentMark sent) {}

    public Dispatcher(MessageQueueSettings settings, PartitionQueue store, Context context, Counters counters) {
        this.settings = settings;
        this.store = store;
        this.context = context;
        this.counters = counters;
        loop = context.loop();
        ready = new ReadyConsumers(settings, context.random());
    }

    /** Applies new settings from the next message on. */
    public void reconfigure(MessageQueueSettings next) {
        settings = next;
        ready.reconfigure(next, consumers);
        if (ackTimer != null) {
            // The new timeout may be shorter.
            ackTimer.cancel(false);
            ackTimer = null;
        }
        checkAckTimeouts();
        replenish();
    }

    public void attach(Consumer consumer) {
        consumers.add(consumer);
        counters.consumers.set(consumers.size());
        checkCapacity(consumer);
    }

    /** Removes a consumer, whose messages in flight are redelivered to others. */
    public void detach(Consumer consumer) {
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
                // A prefetched message has not failed.
                history.remember(DeliveryState.dueToAnyone(
                        offset, attempt, history.of(offset, 0).failures()));
                store.release(offset);
            }
        });
        notifyIfDrained();
        replenish();
    }

    /**
     * Requeues a disconnected consumer's oldest message, which may have crashed it. The message keeps its position the
     * first time, and is delayed afterwards so that it blocks no others.
     */
    private void lost(Consumer consumer, long offset, int attempt) {
        DeliveryState failed = failed(consumer, offset, attempt);
        if (deadLetterIfExhausted(failed, consumer.clientId() + " disconnected without acknowledging it")) {
            return;
        }
        Failures failures = failed.failures();
        if (failures.waits() == 0 || ready.hasRoom(Set.of())) {
            history.remember(DeliveryState.dueToAnyone(offset, attempt, failures.waited()));
            store.release(offset);
        } else {
            DeliveryState held = failed.heldUntil(loop.nanoTime() + backOff(failures.waits() - 1));
            history.remember(held);
            hold(held);
        }
    }

    private DeliveryState failed(Consumer consumer, long offset, int attempt) {
        DeliveryState before = history.of(offset, 0);
        int waits = before.failures().waits();
        boolean waitedForOthers = waits > 0 && backOff(waits - 1) >= MAX_WAIT_FOR_OTHERS.toNanos();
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
                settle(offset, Settlement.PUBLISHED);
            } else {
                counters.rejected.increment();
                refused(consumer, failed(consumer, offset, attempt), "rejected it");
            }
        }
        checkCapacity(consumer);
    }

    /** Offers the message to the other consumers, and later to all again. */
    private void refused(Consumer consumer, DeliveryState known, String why) {
        if (deadLetterIfExhausted(known, consumer.clientId() + " " + why)) {
            return;
        }
        long until = loop.nanoTime() + backOff(known.failures().waits());
        DeliveryState before = known.notFor(consumer, consumers, until);
        history.remember(before);
        if (ready.hasRoom(before.excluded())) {
            store.release(before.offset());
        } else {
            hold(before);
        }
    }

    private long backOff(int waits) {
        long interval = settings.redispatchInterval().toNanos();
        long longest = MAX_BACK_OFF.toNanos();
        return interval >= longest ? interval : Math.min(longest, interval << Math.min(waits, 20));
    }

    /**
     * Redelivers messages that exceeded {@code ack_timeout}, and schedules the next check. Only a consumer's oldest
     * message counts as failed, because it may not have started on the others.
     */
    private void checkAckTimeouts() {
        long timeout = settings.ackTimeout().toNanos();
        if (timeout == 0 || ackTimer != null) {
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
                DeliveryState before = history.of(offset, 0);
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
            ackTimer = loop.schedule(Duration.ofNanos(next), () -> {
                ackTimer = null;
                checkAckTimeouts();
                notifyIfDrained();
                replenish();
            });
        }
    }

    void ready(Consumer consumer) {
        consumer.ready();
        checkCapacity(consumer);
    }

    /** Stops dispatching, and runs the callback once no message is in flight. */
    public void pause(Runnable whenDrained) {
        onDrained = whenDrained;
        paused = true;
        notifyIfDrained();
    }

    public void resume() {
        paused = false;
        onDrained = () -> {};
        replenish();
    }

    public List<ConsumerView> consumers() {
        return consumers.stream()
                .map(consumer -> consumer.view(loop.nanoTime()))
                .toList();
    }

    private void notifyIfDrained() {
        if (paused && counters.inflight.get() == 0) {
            onDrained.run();
        }
    }

    private void checkCapacity(Consumer consumer) {
        if (!consumers.contains(consumer)) {
            return;
        }
        ready.update(consumer);
        history.takeFor(consumer, ready.room(consumer)).forEach(store::release);
        notifyIfDrained();
        replenish();
    }

    private void replenish() {
        if (polling || paused || history.held() >= MAX_HELD) {
            return;
        }
        int room = ready.room(Consumer.MAX_AT_ONCE);
        if (room > 0) {
            polling = true;
            store.poll(room, BATCH_BYTES, batch -> loop.execute(() -> arrived(batch)));
        }
    }

    private void arrived(List<StoredMessage> batch) {
        polling = false;
        context.sent().advance(batch, context.wallClock().millis());
        batch.forEach(this::dispatch);
        replenish();
    }

    private void dispatch(StoredMessage stored) {
        long offset = stored.offset();
        // A message that may have been delivered before a restart starts with one attempt.
        DeliveryState before = history.of(offset, context.sent().mayHaveDelivered(stored) ? 1 : 0);
        if (paused) {
            store.release(offset);
            return;
        }
        if (deadLetterIfExhausted(before, "max_deliveries was lowered")) {
            return;
        }
        long now = context.wallClock().millis();
        Optional<BridgeMessage> message =
                stored.message().correctedBy(context.wallClock()).unexpired(now);
        if (message.isEmpty() && stored.message().isExpiredByClockStep(context.wallClock())) {
            DeadLetter letter =
                    new DeadLetter(stored.message(), DropReason.CLOCK_STEP, 0, DeadLetter.CLOCK_STEP_DETAIL, now);
            context.deadLetters()
                    .accept(letter, () -> loop.execute(() -> settle(offset, Settlement.dropped(letter.reason()))));
            return;
        }
        if (message.isEmpty()) {
            settle(offset, Settlement.dropped(DropReason.EXPIRED));
            return;
        }
        offer(before, message.get());
    }

    /**
     * Offers a message to each consumer with room. If none accepts it, it is delayed, or stays on disk until one has
     * room.
     */
    private void offer(DeliveryState known, BridgeMessage message) {
        DeliveryState before = known;
        long offset = before.offset();
        Consumer consumer;
        while ((consumer = ready.next(before.excluded())) != null) {
            switch (offerTo(offset, message, before.attempts() + 1, consumer)) {
                case SENT -> {
                    counters.delivered.increment();
                    counters.inflight.incrementAndGet();
                    ready.served(consumer);
                    checkAckTimeouts();
                    return;
                }
                case NO_ROOM -> ready.update(consumer);
                case TOO_LARGE, OWN_MESSAGE -> {
                    // This is no attempt, and must not postpone the retry for consumers that rejected it.
                    long wait = Math.max(
                            TOO_LARGE_DELAY.toNanos(),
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

    private Answer offerTo(long offset, BridgeMessage message, int attempt, Consumer consumer) {
        return consumer.offer(
                new Delivery(
                        offset,
                        context.queueId() + "-" + context.sent().messageId(offset, message),
                        settings.topicForm(),
                        message,
                        attempt,
                        consumed -> loop.execute(() -> answered(consumer, offset, attempt, consumed))),
                loop.nanoTime(),
                () -> loop.execute(() -> ready(consumer)));
    }

    /** Withholds a message from the excluded consumers until another has room or the delay passes. */
    private void hold(DeliveryState before) {
        history.hold(before);
        wakeWhenDue();
    }

    private void wakeWhenDue() {
        retryTimer.cancel(false);
        history.untilNextIsDue(loop.nanoTime()).ifPresent(delay -> retryTimer = loop.schedule(delay, this::wake));
    }

    private void wake() {
        history.takeDue(loop.nanoTime()).forEach(store::retry);
        wakeWhenDue();
        replenish();
    }

    /** Dead-letters a message that has failed too often. It is settled only once the dead letter is durable. */
    private boolean deadLetterIfExhausted(DeliveryState message, String why) {
        int failures = message.failures().count();
        if (settings.maxDeliveries() < 0 || failures < settings.maxDeliveries()) {
            return false;
        }
        long offset = message.offset();
        long now = context.wallClock().millis();
        store.fetch(
                offset,
                found -> found.forEach(stored -> context.deadLetters()
                        .accept(
                                new DeadLetter(stored.message(), DropReason.MAX_DELIVERIES, failures, why, now),
                                () -> loop.execute(
                                        () -> settle(offset, Settlement.dropped(DropReason.MAX_DELIVERIES))))));
        return true;
    }

    private void settle(long offset, Settlement settlement) {
        history.forget(offset);
        store.settle(offset, settlement);
    }
}
