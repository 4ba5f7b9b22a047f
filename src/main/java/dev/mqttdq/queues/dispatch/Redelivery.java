package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Decides what follows a delivery: settlement, another attempt now or after a back-off, or a dead letter.
 *
 * <p>A rejected message is first offered to each other consumer with room. It is then held back for a while, and when
 * it is due, the store hands it out in turn with new messages. It becomes a dead letter after {@code max_deliveries}
 * failures. A failure is a rejection, a timeout of a message that was not waiting behind another one, or a disconnect
 * while it was the consumer's only message. A disconnect with several messages in flight does not show which one was
 * the cause, so they become <em>suspects</em>, which are tried alone.
 *
 * <p>With {@code consumers = devices}, a message has one consumer, and its {@link CloseCause} decides whether a
 * disconnect is a failure.
 *
 * <p>Confined to the queue's loop.
 */
final class Redelivery {

    /** With this many messages held back, the consumers of a queue without groups get no new ones. */
    static final int MAX_HELD = 10_000;

    /** Beyond this, the oldest histories are forgotten, and their messages count as never delivered. */
    private static final int MAX_HISTORIES = 100_000;

    /** The maximum retry delay, unless {@code redispatch_interval} is longer. */
    private static final long MAX_BACK_OFF = Duration.ofSeconds(30).toNanos();

    /** How long a message waits for a consumer that is idle, can receive it, or has not failed it. */
    private static final long MAX_WAIT_FOR_OTHERS = Duration.ofSeconds(10).toNanos();

    /**
     * A device is expected to send all its SUBSCRIBE packets within this time. Only afterwards is a command that
     * matches none of its filters reported.
     */
    private static final long SUBSCRIBE_GRACE = Duration.ofSeconds(3).toNanos();

    private final PartitionQueue store;
    private final Dispatcher.Context context;
    private final TaskLoop loop;
    private final Consumers consumers;
    private final GroupProblems groupProblems;
    private final Runnable onRetryDue;

    /** The messages that were offered but not consumed, the oldest entry first. */
    private final Map<Long, DeliveryState> histories = new LinkedHashMap<>();

    /**
     * The messages whose retries the status may report, by offset, starting with the one that has been failing longest.
     */
    private final Map<Long, Retry> retries = new LinkedHashMap<>();

    private final HeldMessages held = new HeldMessages();
    private MessageQueueSettings settings;
    private Future<?> retryTimer = CompletableFuture.completedFuture(null);

    private record Retry(DeliveryState message, long firstNanos, String cause) {}

    Redelivery(
            MessageQueueSettings settings,
            PartitionQueue store,
            Dispatcher.Context context,
            Consumers consumers,
            GroupProblems groupProblems,
            Runnable onRetryDue) {
        this.settings = settings;
        this.store = store;
        this.context = context;
        this.consumers = consumers;
        this.groupProblems = groupProblems;
        this.onRetryDue = onRetryDue;
        loop = context.loop();
    }

    void reconfigure(MessageQueueSettings next) {
        settings = next;
    }

    /**
     * Returns the delivery history of a message, or a new one. A message that may have been delivered before a restart
     * starts with one attempt.
     */
    DeliveryState stateOf(StoredMessage stored) {
        DeliveryState message = histories.get(stored.offset());
        if (message == null) {
            message = new DeliveryState(stored.offset(), context.sent().mayHaveDelivered(stored) ? 1 : 0);
        }
        message.group = settings.groupOf(stored.message().topic());

        return message;
    }

    /**
     * Whether so many messages are held back that no new ones are read. A queue with groups has a higher limit: each
     * group holds back at most one message, and failing groups must not stop the others.
     */
    boolean isFull() {
        return held.size() >= (settings.hasGroups() ? MAX_HISTORIES : MAX_HELD);
    }

    /**
     * Whether a message may be crashing its consumers, and should be tried alone. A single interruption is usually a
     * restart or a lost link, and is tolerated unless {@code max_deliveries} is 2 or less.
     */
    boolean isSuspect(DeliveryState message) {
        int tolerated = settings.maxDeliveries() > 2 ? 1 : 0;
        return settings.maxDeliveries() > 0 && message.interruptions > tolerated;
    }

    void rejected(Consumer consumer, DeliveryState message) {
        failed(consumer, message, "rejected it", true);
    }

    /**
     * Handles a command that was in flight when its device's connection closed. A lost connection counts as a failure,
     * because a command that restarts its device would otherwise be delivered for ever. But a bad link has the same
     * effect. So after one command has become a dead letter in this way, the group's retries are slowed down until the
     * device acknowledges a message again.
     */
    void deviceDisconnected(Consumer device, DeliveryState message, CloseCause close) {
        if (close.isFailure()) {
            message.failures++;
            message.failedByClose |= close == CloseCause.LOST;
        }
        String cause = device.clientId()
                + (close == CloseCause.TIMEOUT
                        ? " did not acknowledge it in time"
                        : " disconnected without acknowledging it");
        if (finishIfDone(message, cause)) {
            return;
        }
        if (close.isFailure()) {
            groupProblems.failed(settings, message, QueueFinding.Kind.GROUP_FAILING, cause);
        } else {
            groupProblems.unacknowledged(settings, message, cause);
        }
        if (close == CloseCause.LOST && groupProblems.hasLostCommand(message.group)) {
            message.throttled = true;
            message.retryAtNanos = loop.nanoTime() + MAX_BACK_OFF;
            hold(message);
        } else {
            requeue(message);
        }
    }

    /**
     * Holds back a command that matches none of the device's filters, because another SUBSCRIBE may follow. Once that
     * has lasted for {@code ack_timeout}, the command becomes a dead letter, and the result is false.
     */
    boolean awaitFilter(Consumer device, DeliveryState message, String topic) {
        long now = loop.nanoTime();
        DeliveryState.Unmatched earlier = message.unmatched;
        long since = earlier != null && earlier.device().equals(device) ? earlier.sinceNanos() : now;
        String cause = Printable.of(topic) + " matches no filter of " + Printable.of(device.clientId()) + ": "
                + Printable.of(String.join(", ", device.filters()));
        long left = settings.ackTimeout().isZero() || settings.maxDeliveries() < 0
                ? Long.MAX_VALUE
                : settings.ackTimeout().toNanos() - (now - since);
        if (left <= 0) {
            deadLetter(message, cause);
            return false;
        }
        message.unmatched = new DeliveryState.Unmatched(device, since, cause);
        message.retryAtNanos = now + Math.min(left, now - since < SUBSCRIBE_GRACE ? SUBSCRIBE_GRACE : MAX_BACK_OFF);
        message.exclude(device, consumers.receiving());
        remember(message);
        return true;
    }

    /**
     * Ends a command's wait for a matching filter, because the device's connection has ended. That counts as a failure,
     * unless further SUBSCRIBE packets may still have been on their way. Without this count, the command would wait for
     * ever for a sleeping device, which never stays connected for a whole {@code ack_timeout}.
     */
    void stopAwaitingFilter(Consumer device, CloseCause close) {
        DeliveryState message = held.of(device.group());
        DeliveryState.Unmatched unmatched = message == null ? null : message.unmatched;
        if (message == null || unmatched == null || !unmatched.device().equals(device)) {
            return;
        }
        held.remove(message);
        if (close == CloseCause.DISCONNECT || loop.nanoTime() - unmatched.sinceNanos() >= SUBSCRIBE_GRACE) {
            message.failures++;
        }
        if (!finishIfDone(message, unmatched.cause())) {
            groupProblems.unmatched(settings, message, unmatched.cause());
            requeue(message);
        }
    }

    void filtersChanged(Consumer device) {
        DeliveryState message = held.of(device.group());
        if (message != null && message.unmatched != null) {
            held.remove(message);
            requeue(message);
        }
    }

    /**
     * Handles a command that its device cannot receive. No other consumer can take it, so this counts as a rejection.
     */
    void deviceCannotReceive(Consumer device, DeliveryState message, OfferResult reason) {
        String event = reason == OfferResult.TOO_LARGE
                ? "has a Maximum Packet Size below its size"
                : "published it, and subscribes with No Local";
        failed(device, message, event, true);
    }

    void timedOut(Consumer consumer, Consumer.Timeout timeout) {
        for (DeliveryState message : timeout.failed()) {
            // The timeout of a group's consumer is not reported as a retry, because a device that has merely lost its
            // link causes one too.
            failed(consumer, message, "did not acknowledge it in time", consumer.group() == null);
        }
        for (DeliveryState message : timeout.blocked()) {
            if (!settleIfAcknowledged(message)) {
                offerToOthers(consumer, message);
            }
        }
    }

    private void failed(Consumer consumer, DeliveryState message, String event, boolean reported) {
        if (countsAsFailure(consumer, message)) {
            message.failures++;
        }
        String cause = consumer.clientId() + " " + event;
        if (!finishIfDone(message, cause)) {
            if (settings.servesDevices()) {
                groupProblems.failed(settings, message, QueueFinding.Kind.GROUP_FAILING, cause);
            } else if (reported) {
                report(message, cause);
            } else {
                groupProblems.failed(settings, message, QueueFinding.Kind.GROUP_STALLED, cause);
            }
            offerToOthers(consumer, message);
        }
    }

    private void offerToOthers(Consumer consumer, DeliveryState message) {
        message.exclude(consumer, consumers.receiving());
        message.retryAtNanos = loop.nanoTime() + backOff(message.waits);
        remember(message);
        if (consumers.hasRoom(message.group, message.suitable())) {
            store.release(message.offset);
        } else {
            hold(message);
        }
    }

    /**
     * Requeues the messages of a consumer that has disconnected, any of which may have crashed it.
     *
     * @param alone whether the consumer had only one message, so that this message must be the cause if any is
     */
    void disconnected(Consumer consumer, List<DeliveryState> messages, boolean alone) {
        // Requeue the messages in their stored order, because a pending poll dispatches each one as soon as it is back.
        for (DeliveryState message : inStoredOrder(messages)) {
            if (!alone) {
                message.interruptions++;
                message.awaitsIdleConsumer = isSuspect(message);
                message.retryAtNanos = loop.nanoTime() + MAX_WAIT_FOR_OTHERS;
            }
            if (message.equals(messages.get(0))) {
                requeueOldest(consumer, message, alone);
            } else {
                requeue(message);
            }
        }
    }

    /**
     * Requeues the oldest message of a consumer that has disconnected. The first time, it keeps its position in the
     * queue. After that it may be delayed, so that it does not block other messages.
     */
    private void requeueOldest(Consumer consumer, DeliveryState message, boolean alone) {
        if (countsAsFailure(consumer, message)) {
            message.unprovenFailures++;
        }
        if (alone) {
            message.failures += message.unprovenFailures;
            message.unprovenFailures = 0;
        }
        String cause = consumer.clientId() + " disconnected without acknowledging it";
        if (finishIfDone(message, cause)) {
            return;
        }
        if (consumer.group() != null) {
            groupProblems.failed(settings, message, QueueFinding.Kind.GROUP_FAILING, cause);
        } else if (message.waits > 1) {
            report(message, cause);
        }
        boolean worthAnotherConsumer = !message.hasFailedWidely() && consumers.hasRoom(message.group, Consumers.ANY);
        if (message.waits == 0 || message.awaitsIdleConsumer || worthAnotherConsumer) {
            message.retryAtNanos = loop.nanoTime() + MAX_WAIT_FOR_OTHERS;
            message.waits++;
            requeue(message);
        } else {
            message.excluded = Set.of();
            message.retryAtNanos = loop.nanoTime() + backOff(message.waits - 1);
            hold(message);
        }
    }

    /**
     * Requeues messages without counting a failure. This is for a consumer that has unsubscribed, or a device that was
     * stuck on an earlier message.
     */
    void requeueWithoutFailure(List<DeliveryState> messages) {
        inStoredOrder(messages).forEach(this::requeue);
    }

    private static List<DeliveryState> inStoredOrder(List<DeliveryState> messages) {
        return messages.stream()
                .sorted(Comparator.comparingLong(message -> message.offset))
                .toList();
    }

    private void requeue(DeliveryState message) {
        if (!settleIfAcknowledged(message)) {
            message.excluded = Set.of();
            remember(message);
            store.release(message.offset);
        }
    }

    /**
     * Records that a delivery has failed at this consumer, and returns whether that counts towards
     * {@code max_deliveries}. A repeated failure at the same client counts only after all other consumers have failed
     * too, or have had time to try. One broken worker then cannot use up the attempts of a message while the healthy
     * workers have no room for it.
     */
    private boolean countsAsFailure(Consumer consumer, DeliveryState message) {
        if (!message.failedClients.contains(consumer.clientId())) {
            message.failedAt(consumer.clientId());
            return true;
        }
        if (message.waits > 0 && backOff(message.waits - 1) >= MAX_WAIT_FOR_OTHERS) {
            return true;
        }
        return consumers
                .of(message.group)
                .allMatch(
                        other -> message.excluded.contains(other) || message.failedClients.contains(other.clientId()));
    }

    /** Excludes a consumer that cannot take the message. That is no attempt, and does not postpone a retry. */
    void skip(Consumer consumer, DeliveryState message) {
        if (message.excluded.isEmpty()) {
            message.retryAtNanos = loop.nanoTime()
                    + Math.max(
                            MAX_WAIT_FOR_OTHERS, settings.redispatchInterval().toNanos());
        }
        message.exclude(consumer, consumers.receiving());
        remember(message);
    }

    void tooLarge(Consumer consumer, DeliveryState message) {
        skip(consumer, message);
        report(message, "it exceeds the Maximum Packet Size of " + consumer.clientId());
    }

    /**
     * Handles a message that no consumer has accepted. If an unsuitable consumer has room, the message is held here,
     * because the store would hand it out again at once. Otherwise it returns to the store.
     */
    void notAccepted(DeliveryState message) {
        if (consumers.hasRoom(message.group, Consumers.ANY)) {
            hold(message);
        } else {
            store.release(message.offset);
        }
    }

    /** Releases held messages for a consumer that has room. */
    void releaseFor(Consumer consumer) {
        held.takeFor(consumer, consumers.room(consumer)).forEach(message -> store.release(message.offset));
    }

    /**
     * Settles a message that was acknowledged after its timeout. If the message is in flight again, it is settled only
     * when that delivery ends, so that the next message of its group is not sent while a consumer still works on this
     * one.
     */
    void acknowledgedLate(long offset) {
        DeliveryState message = histories.get(offset);
        if (message != null) {
            message.acknowledged = true;
            retries.remove(offset);
            if (held.remove(message)) {
                settle(offset, Settlement.PUBLISHED);
                return;
            }
        }
        // If the store cannot read the message now, it is settled when it is next dispatched.
        store.settleQueued(List.of(offset), Settlement.PUBLISHED).thenAccept(count -> {
            if (count > 0) {
                loop.execute(() -> forget(offset));
            }
        });
    }

    /** Deletes a message that was in flight. Returns false if an earlier delivery has been acknowledged. */
    boolean cancel(DeliveryState message) {
        if (settleIfAcknowledged(message)) {
            return false;
        }
        settle(message.offset, Settlement.dropped(DropReason.DELETED));
        return true;
    }

    /** Deletes a message if it is held for a retry. */
    boolean cancelIfHeld(long offset) {
        DeliveryState message = histories.get(offset);
        return message != null && held.remove(message) && cancel(message);
    }

    /** How often a message that is not in flight has been delivered. */
    int attemptsOf(long offset) {
        DeliveryState message = histories.get(offset);
        return message == null ? 0 : message.attempts;
    }

    private boolean settleIfAcknowledged(DeliveryState message) {
        if (message.acknowledged) {
            settle(message.offset, Settlement.PUBLISHED);
        }
        return message.acknowledged;
    }

    /**
     * Settles a message that was acknowledged late, or dead-letters one that has failed too often. Returns whether it
     * did either.
     */
    boolean finishIfDone(DeliveryState message, String lastFailure) {
        if (settleIfAcknowledged(message)) {
            return true;
        }
        if (settings.maxDeliveries() < 0 || message.failures < settings.maxDeliveries()) {
            return false;
        }
        if (message.failedByClose) {
            groupProblems.lostCommand(message.group);
        }
        deadLetter(message, lastFailure);
        return true;
    }

    private void deadLetter(DeliveryState message, String lastFailure) {
        int failures = message.failures;
        forget(message.offset);
        store.fetch(
                message.offset,
                found -> found.forEach(stored -> deadLetter(stored, DropReason.MAX_DELIVERIES, failures, lastFailure)));
    }

    /** Settles a message once its dead letter is durable. Thread-safe. */
    void deadLetter(StoredMessage stored, DropReason reason, int failures, String detail) {
        long offset = stored.offset();
        DeadLetter letter = new DeadLetter(
                stored.message(),
                reason,
                failures,
                detail,
                context.messageClock().millis());
        context.deadLetters().accept(letter, () -> loop.execute(() -> settle(offset, Settlement.dropped(reason))));
    }

    void settle(long offset, Settlement settlement) {
        forget(offset);
        store.settle(offset, settlement);
    }

    private void remember(DeliveryState message) {
        histories.put(message.offset, message);
        if (histories.size() > MAX_HISTORIES) {
            forget(histories.keySet().iterator().next());
        }
    }

    private void forget(long offset) {
        histories.remove(offset);

        retries.remove(offset);
    }

    private long backOff(int waits) {
        long interval = settings.redispatchInterval().toNanos();
        return interval >= MAX_BACK_OFF ? interval : Math.min(MAX_BACK_OFF, interval << Math.min(waits, 20));
    }

    private void hold(DeliveryState message) {
        remember(message);
        held.add(message);
        scheduleRetry();
    }

    private void scheduleRetry() {
        retryTimer.cancel(false);
        held.untilNextIsDue(loop.nanoTime()).ifPresent(delay -> retryTimer = loop.schedule(delay, this::retryDue));
    }

    private void retryDue() {
        for (DeliveryState message : held.takeDue(loop.nanoTime())) {
            if (message.unmatched != null) {
                groupProblems.unmatched(settings, message, message.unmatched.cause());
            }
            message.nextRound();
            store.retry(message.offset);
        }
        scheduleRetry();
        onRetryDue.run();
    }

    private void report(DeliveryState message, String cause) {
        Retry earlier = retries.get(message.offset);
        retries.put(
                message.offset, new Retry(message, earlier == null ? loop.nanoTime() : earlier.firstNanos(), cause));
    }

    boolean isRetrying() {
        return !retries.isEmpty() || held.size() > 0;
    }

    /** The last failure of a message that has been retried for some time; null if there is none. */
    @Nullable
    String lastingFailure() {
        long now = loop.nanoTime();
        for (Iterator<Retry> all = retries.values().iterator(); all.hasNext(); ) {
            Retry retry = all.next();
            if (now - retry.message().retryAtNanos < 2 * MAX_BACK_OFF) {
                return now - retry.firstNanos() < MAX_WAIT_FOR_OTHERS ? null : retry.cause();
            }
            // This retry is long overdue, so the store has dropped the message, or it has no consumer any more.
            all.remove();
        }
        return null;
    }
}
