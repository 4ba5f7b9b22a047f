package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages.Place;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a queue's messages from the store, and sends each to one consumer at a time. {@link Redelivery} decides what
 * follows a delivery.
 *
 * <p>It reads only as many messages as the consumers have room for, and returns any that no consumer accepts to the
 * store at once. Only the offset of a message in flight is kept; each further attempt reads it again.
 *
 * <p>Messages keep their stored order if one consumer acknowledges all of them. With groups, the store dispatches one
 * message of a group at a time, so each group keeps its order among any consumers. A message is duplicated if its
 * consumer disconnects or times out, or if the process ends before the settlement is durable.
 *
 * <p>It is running or {@linkplain #pause paused}. Confined to the queue's loop.
 */
public final class Dispatcher {

    private static final long BATCH_BYTES = 4L << 20;

    private final PartitionQueue store;
    private final Context context;
    private final Counters counters;
    private final TaskLoop loop;
    private final Consumers consumers;
    private final Redelivery redelivery;
    private final ConsumerWatch watch;
    private final GroupProblems groupProblems;
    private final DeliveryLog deliveryLog = new DeliveryLog();

    /** The consumers that have unsubscribed and may still acknowledge, with the timers of their grace periods. */
    private final Map<Consumer, Future<?>> leaving = new LinkedHashMap<>();

    private MessageQueueSettings settings;
    private boolean polling;
    private boolean pollingGroups;
    private boolean paused;
    private Runnable onDrained = () -> {};

    /** The queue's counters since the start of the process. Any thread may read them. */
    public static final class Counters {
        public final LongAdder delivered = new LongAdder();
        public final LongAdder rejected = new LongAdder();
        public final AtomicInteger consumers = new AtomicInteger();
        public final AtomicInteger silent = new AtomicInteger();
        public final AtomicInteger inflight = new AtomicInteger();

        /** The current stalls and retries. */
        public volatile List<QueueFinding> findings = List.of();

        public volatile @Nullable QueueFinding silentFinding;
    }

    /**
     * The services that the queue provides.
     *
     * @param deadLetters stores a dead letter, and runs the callback once that is durable
     */
    public record Context(
            TaskLoop loop,
            InstantSource messageClock,
            RandomGenerator random,
            BiConsumer<DeadLetter, Runnable> deadLetters,
            String queueId,
            DispatchCheckpoint sent) {}

    public Dispatcher(MessageQueueSettings settings, PartitionQueue store, Context context, Counters counters) {
        this.settings = settings;
        this.store = store;
        this.context = context;
        this.counters = counters;
        loop = context.loop();
        consumers = new Consumers(settings, store, context.random());
        groupProblems = new GroupProblems(store, loop);
        redelivery = new Redelivery(settings, store, context, consumers, groupProblems, this::proceed);
        watch = new ConsumerWatch(loop, redelivery, consumers, groupProblems, counters, this::timedOut);
        watch.reconfigure(settings);
        deliveryLog.reconfigure(settings);
    }

    /** Applies new settings from the next message on. */
    public void reconfigure(MessageQueueSettings next) {
        settings = next;
        consumers.reconfigure(next);
        redelivery.reconfigure(next);
        watch.reconfigure(next);
        deliveryLog.reconfigure(next);
        List<Consumer> newestFirst = new ArrayList<>(consumers.receiving());
        Collections.reverse(newestFirst);
        newestFirst.forEach(this::takeOverGroup);
        countConsumers();
        proceed();
    }

    public void attach(Consumer consumer) {
        consumers.add(consumer);
        takeOverGroup(consumer);
        countConsumers();
        capacityChanged(consumer);
    }

    /** Applies a change of what the ACL allows the consumer. */
    public void rebind(Consumer consumer) {
        consumers.rebind(consumer);
        takeOverGroup(consumer);
        countConsumers();
        capacityChanged(consumer);
    }

    /**
     * Offers a device's waiting command again after the device has changed its filters, because a new filter may match
     * it.
     */
    public void filtersChanged(Consumer consumer) {
        redelivery.filtersChanged(consumer);
        proceed();
    }

    /**
     * Makes a device the only consumer of its group, by disconnecting the group's other consumers. Their messages are
     * requeued when their connections have closed.
     */
    private void takeOverGroup(Consumer device) {
        String group = device.group();
        if (!settings.servesDevices() || group == null || device.isDisplaced()) {
            return;
        }
        List<Consumer> others = Stream.concat(consumers.of(group), leaving.keySet().stream())
                .filter(other ->
                        group.equals(other.group()) && !other.isDisplaced() && !other.sharesConnectionWith(device))
                .toList();
        for (Consumer previous : others) {
            previous.displace();
            consumers.update(previous);
            // End the wait for a filter of the previous connection now, because the new connection is offered the
            // command before the previous one is detached.
            redelivery.stopAwaitingFilter(previous, CloseCause.LOST);
            groupProblems.displaced(group, previous, device);
            watch.watch(device);
        }
    }

    /** Sends the consumer no more, and detaches it when it has finished or {@code unsubscribe_grace} has passed. */
    public void unsubscribe(Consumer consumer) {
        if (!consumers.remove(consumer)) {
            return;
        }
        countConsumers();
        if (settings.unsubscribeGrace().isZero() || consumer.isIdle()) {
            detach(consumer);
        } else {
            leaving.put(consumer, loop.schedule(settings.unsubscribeGrace(), () -> detach(consumer)));
        }
    }

    private void detach(Consumer consumer) {
        detach(consumer, CloseCause.NORMAL);
    }

    /** Removes a consumer, whose messages in flight are redelivered to others. The cause matters only for a device. */
    public void detach(Consumer consumer, CloseCause cause) {
        Future<?> graceTimer = leaving.remove(consumer);
        if (graceTimer != null) {
            graceTimer.cancel(false);
        }
        boolean hadOverdue = !consumer.pendingOverdue().isEmpty();
        List<DeliveryState> messages = consumer.abandon();
        counters.inflight.addAndGet(-messages.size());
        boolean subscribed = consumers.remove(consumer);
        countConsumers();
        // A paused or stopping queue offers no command, so a missing filter must not count as a failure then.
        if (!paused) {
            redelivery.stopAwaitingFilter(consumer, cause);
        }
        if (subscribed && !settings.servesDevices()) {
            redelivery.disconnected(consumer, messages, messages.size() == 1 && !hadOverdue);
        } else if (subscribed && !hadOverdue) {
            messages.forEach(message -> redelivery.deviceDisconnected(consumer, message, cause));
        } else {
            redelivery.requeueWithoutFailure(messages);
        }
        proceed();
    }

    /** Detaches all consumers because the queue stops, which is no failure of their messages. */
    public void close() {
        paused = true;
        List.copyOf(consumers.receiving()).forEach(this::unsubscribe);
        List.copyOf(leaving.keySet()).forEach(this::detach);
        watch.close();
    }

    private void countConsumers() {
        counters.consumers.set(consumers.receiving().size());
        counters.silent.set(consumers.silent());
        counters.silentFinding = consumers.silentFinding();
    }

    /** Stops dispatching, and runs the callback once no message is in flight. */
    public void pause(Runnable whenDrained) {
        onDrained = whenDrained;
        paused = true;
        proceed();
    }

    public void resume() {
        paused = false;
        onDrained = () -> {};
        proceed();
    }

    public DeliveryLog deliveryLog() {
        return deliveryLog;
    }

    /** The value of {@code mqtt-dq-id}. */
    public String messageId(StoredMessage stored) {
        return context.queueId() + "-" + context.sent().messageId(stored.offset(), stored.message());
    }

    public List<ConsumerView> consumers() {
        return attached().map(consumer -> consumer.view(loop.nanoTime())).toList();
    }

    /** The number of consumers that read a group, including those of the whole queue. */
    public int consumersOf(String group) {
        return (int) consumers.of(group).count();
    }

    private Stream<Consumer> attached() {
        return Stream.concat(consumers.receiving().stream(), leaving.keySet().stream());
    }

    /** The delivery state of those messages with these offsets that have been delivered, in their stored order. */
    public List<DeliveryView> deliveries(Set<Long> offsets) {
        Map<Long, DeliveryView> found = new TreeMap<>();
        for (long offset : offsets) {
            int attempts = redelivery.attemptsOf(offset);
            if (attempts > 0) {
                found.put(offset, new DeliveryView(new Place(0, offset).toString(), attempts, null, 0));
            }
        }
        for (Consumer consumer : busyConsumers()) {
            for (Consumer.Sent sent : consumer.inflightAmong(offsets)) {
                DeliveryState message = sent.message();
                String id = new Place(0, message.offset).toString();
                long millis = TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - sent.atNanos());
                found.put(message.offset, new DeliveryView(id, message.attempts, consumer.clientId(), millis));
            }
        }
        return List.copyOf(found.values());
    }

    /** Deletes those of the messages that are in flight or held for a retry, and returns their number. */
    public int cancel(Set<Long> offsets) {
        int cancelled = 0;
        for (long offset : offsets) {
            if (redelivery.cancelIfHeld(offset)) {
                cancelled++;
            }
        }
        for (Consumer consumer : busyConsumers()) {
            for (Consumer.Sent sent : consumer.inflightAmong(offsets)) {
                consumer.cancel(sent);
                counters.inflight.decrementAndGet();
                if (redelivery.cancel(sent.message())) {
                    cancelled++;
                }
                consumers.update(consumer);
            }
        }
        proceed();
        return cancelled;
    }

    private List<Consumer> busyConsumers() {
        return attached().filter(consumer -> consumer.inflight() > 0).toList();
    }

    private void responded(Consumer consumer, Consumer.Sent sent, int reasonCode) {
        boolean consumed = Delivery.consumes(reasonCode);
        long now = loop.nanoTime();
        if (consumed) {
            groupProblems.acknowledged(sent.message().group);
        }
        if (consumer.responded(sent, now)) {
            counters.inflight.decrementAndGet();
            if (!sent.message().acknowledged) {
                deliveryLog.responded(sent.message().offset, consumer, reasonCode);
            }
            if (consumed) {
                redelivery.settle(sent.message().offset, Settlement.PUBLISHED);
            } else {
                counters.rejected.increment();
                redelivery.rejected(consumer, sent.message());
            }
        } else if (consumer.respondedLate(sent, now) && consumed) {
            deliveryLog.responded(sent.message().offset, consumer, reasonCode);
            redelivery.acknowledgedLate(sent.message().offset);
        }
        if (leaving.containsKey(consumer) && consumer.isIdle()) {
            detach(consumer);
        } else {
            capacityChanged(consumer);
        }
    }

    private void timedOut(Consumer consumer) {
        Consumer.Timeout timeout = consumer.timeOut(loop.nanoTime());
        counters.inflight.addAndGet(-timeout.failed().size() - timeout.blocked().size());
        redelivery.timedOut(consumer, timeout);
        capacityChanged(consumer);
    }

    void unblock(Consumer consumer) {
        consumer.unblock();
        capacityChanged(consumer);
    }

    private void capacityChanged(Consumer consumer) {
        consumers.update(consumer);
        redelivery.releaseFor(consumer);
        proceed();
    }

    /** Requests more messages from the store, or completes a pause. */
    private void proceed() {
        if (paused) {
            if (counters.inflight.get() == 0) {
                onDrained.run();
            }
            return;
        }
        if (!pollingGroups && consumers.anyReadsOneGroup()) {
            pollingGroups = true;
            store.pollGroups(
                    Consumer.MAX_BATCH,
                    BATCH_BYTES,
                    batch -> loop.execute(() -> {
                        pollingGroups = false;
                        dispatch(batch);
                    }));
        }
        if (polling || redelivery.isFull()) {
            return;
        }
        int room = consumers.room(Consumer.MAX_BATCH);
        if (room > 0) {
            polling = true;
            store.poll(
                    room,
                    BATCH_BYTES,
                    batch -> loop.execute(() -> {
                        polling = false;
                        dispatch(batch);
                    }));
        }
    }

    private void dispatch(List<StoredMessage> batch) {
        if (paused) {
            batch.forEach(stored -> store.release(stored.offset()));
            return;
        }
        context.sent().advance(batch, context.messageClock().millis());
        batch.forEach(this::dispatch);
        proceed();
    }

    private void dispatch(StoredMessage stored) {
        DeliveryState state = redelivery.stateOf(stored);
        if (redelivery.finishIfDone(state, "max_deliveries was lowered")) {
            return;
        }
        InstantSource clock = context.messageClock();
        Optional<ApplicationMessage> message =
                stored.message().correctedBy(clock).unexpired(clock.millis());
        if (message.isPresent()) {
            offer(state, messageId(stored), message.get());
        } else if (stored.message().isExpiredByClockStep(clock)) {
            redelivery.deadLetter(stored, DropReason.CLOCK_STEP, 0, DeadLetter.CLOCK_STEP_DETAIL);
        } else {
            redelivery.settle(stored.offset(), Settlement.dropped(DropReason.EXPIRED));
        }
    }

    /** Offers a message to each suitable consumer with room, until one accepts it. */
    private void offer(DeliveryState state, String id, ApplicationMessage message) {
        Consumer consumer;
        while ((consumer = consumers.next(state.group, state.suitable())) != null) {
            if (state.attempts > 0 && consumer.hasWaitingCopyOf(state)) {
                redelivery.skip(consumer, state);
                continue;
            }
            watch.watch(consumer);
            OfferResult result = offerTo(consumer, state, id, message);
            if (settings.servesDevices() && (result == OfferResult.TOO_LARGE || result == OfferResult.OWN_MESSAGE)) {
                redelivery.deviceCannotReceive(consumer, state, result);
                return;
            }
            switch (result) {
                case SENT -> {
                    state.attempts++;
                    deliveryLog.delivered(state.offset, consumer);
                    state.unmatched = null;
                    state.awaitsIdleConsumer = false;
                    counters.delivered.increment();
                    counters.inflight.incrementAndGet();
                    consumers.served(consumer);
                    return;
                }
                case NO_ROOM -> consumers.update(consumer);
                case TOO_LARGE -> redelivery.tooLarge(consumer, state);
                case OWN_MESSAGE -> redelivery.skip(consumer, state);
                case NOT_SUBSCRIBED -> {
                    if (!redelivery.awaitFilter(consumer, state, message.topic())) {
                        return;
                    }
                }
            }
        }
        redelivery.notAccepted(state);
    }

    private OfferResult offerTo(Consumer consumer, DeliveryState state, String id, ApplicationMessage message) {
        Consumer.Sent sent = consumer.nextDelivery(state, loop.nanoTime());
        Delivery delivery = new Delivery(
                state.offset,
                id,
                settings.topicForm(),
                message,
                state.attempts + 1,
                reasonCode -> loop.execute(() -> responded(consumer, sent, reasonCode)));
        boolean alone = redelivery.isSuspect(state) && consumer.isIdle();
        return consumer.offer(sent, delivery, alone, () -> loop.execute(() -> unblock(consumer)));
    }
}
