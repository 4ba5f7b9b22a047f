package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Subscriber;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A subscription that is attached to a queue, with its messages in flight and its free capacity. Confined to the
 * queue's loop.
 */
public final class Consumer {

    /** The most messages to read from the disk at a time for one consumer. */
    static final int MAX_BATCH = 256;

    private static final Logger log = LoggerFactory.getLogger(Consumer.class);

    private final QueueTopic topic;
    private final String clientId;
    private final @Nullable String username;
    private final String connectionId;
    private @Nullable Subscriber subscriber;

    /** What this consumer reads from the queue; null if it receives nothing. */
    private QueueTopic.@Nullable Target target;

    /** The unacknowledged deliveries, in the order of sending. */
    private final Set<Sent> inflight = new LinkedHashSet<>(2);

    /**
     * The deliveries that have timed out, by their number. They count against the window until the client responds to
     * them or to a later delivery.
     */
    private final TreeMap<Long, Sent> overdue = new TreeMap<>();

    /**
     * For each delivery in flight that the client has <i>passed over</i> by responding to a later one, the time at
     * which it did so. The client must have started on that delivery by then.
     */
    private final Map<Sent, Long> passedAtNanos = new HashMap<>(2);

    /** Deliveries that have timed out after the client passed over them. It may never respond to them. */
    private final Set<Sent> skipped = new HashSet<>(2);

    /**
     * The messages of the {@link #skipped} deliveries. If one of them is sent again, the client is likely to skip it
     * again.
     */
    private final Set<DeliveryState> skippedMessages = new HashSet<>(2);

    private long deliveries;
    private long lastResponded;

    /** When the client could start on its oldest message in flight. */
    private long startedAtNanos;

    /** When the client last responded, or got a message while it was idle. */
    private long progressedAtNanos;

    private int batchSize = MAX_BATCH;
    private boolean blocked;

    /** Whether the consumer has a message that is being tried alone, so that it gets no other until it responds. */
    private boolean exclusive;

    private boolean displaced;

    /** How this consumer took over its group; null if it has displaced no other consumer. */
    GroupProblems.@Nullable Takeover takeover;

    /** One delivery of a message. Deliveries are numbered from 1 for each consumer. */
    record Sent(long number, DeliveryState message, long atNanos) {}

    /**
     * The messages whose deliveries a timeout has ended, the oldest first.
     *
     * @param failed the messages that the consumer could have started on, for which the timeout counts as a failure
     * @param blocked the messages that may only have waited behind another one
     */
    record Timeout(List<DeliveryState> failed, List<DeliveryState> blocked) {}

    public Consumer(QueueTopic topic, Subscriber subscriber) {
        this.topic = topic;
        this.subscriber = subscriber;
        clientId = subscriber.clientId();
        username = subscriber.username();
        connectionId = subscriber.connectionId();
    }

    String clientId() {
        return clientId;
    }

    @Nullable
    String username() {
        return username;
    }

    List<String> filters() {
        return subscriber == null ? List.of() : subscriber.filters();
    }

    QueueTopic topic() {
        return topic;
    }

    boolean sharesConnectionWith(Consumer other) {
        return clientId.equals(other.clientId) && connectionId.equals(other.connectionId);
    }

    /**
     * Sends this consumer nothing more, because another has taken over its group. Its connection is closed, which later
     * detaches it.
     */
    void displace() {
        displaced = true;
        if (subscriber != null) {
            subscriber.displace();
        }
    }

    /** Closes the consumer's connection, which later detaches it. */
    void disconnectAfterTimeouts() {
        if (subscriber != null) {
            subscriber.disconnectAfterTimeouts();
        }
    }

    boolean isDisplaced() {
        return displaced;
    }

    /**
     * Determines whether this consumer reads the whole queue or one group under these settings. Returns false if its
     * filter does not fit the queue, or the ACL denies it.
     */
    boolean bind(MessageQueueSettings settings) {
        Set<QueueTopic.Scope> allowed = subscriber == null ? Set.of() : subscriber.scopes();
        target = topic.targetIn(settings)
                .filter(found -> allowed.contains(found.scope()))
                .orElse(null);
        return target != null;
    }

    /** The only group that it reads; null if it reads the whole queue. */
    @Nullable
    String group() {
        return target == null ? null : target.group();
    }

    ConsumerView view(long now) {
        long oldestNanos =
                inflight.isEmpty() ? 0 : now - inflight.iterator().next().atNanos();
        return new ConsumerView(
                clientId,
                inflight.size(),
                TimeUnit.NANOSECONDS.toMillis(oldestNanos),
                inflight.stream()
                        .map(sent -> new Place(0, sent.message().offset).toString())
                        .toList());
    }

    /** Its messages in flight that have one of these offsets. */
    List<Sent> inflightAmong(Set<Long> offsets) {
        return inflight.stream()
                .filter(sent -> offsets.contains(sent.message().offset))
                .toList();
    }

    /**
     * Stops tracking a delivery whose message was deleted. MQTT cannot recall a delivery, so it still counts against
     * the window until the client responds.
     */
    void cancel(Sent sent) {
        inflight.remove(sent);
        passedAtNanos.remove(sent);
        overdue.put(sent.number(), sent);
        exclusive = false;
    }

    /** How many more messages this consumer is likely to accept. */
    int room(int window) {
        if (blocked || exclusive || displaced) {
            return 0;
        }
        return Math.max(
                0,
                Math.min(batchSize, window - inflight.size() - pendingOverdue().size()));
    }

    int inflight() {
        return inflight.size();
    }

    boolean isIdle() {
        return inflight.isEmpty() && pendingOverdue().isEmpty();
    }

    /** Whether the client may have used up its Receive Maximum with skipped deliveries, which it will never answer. */
    boolean isBlockedBySkipped() {
        return blocked && inflight.isEmpty() && !skipped.isEmpty();
    }

    /**
     * Whether the consumer has no room only because timed-out deliveries fill its Receive Maximum or the given window.
     */
    boolean isFullOfTimeouts(int window) {
        int overdueCount = pendingOverdue().size();
        boolean isBlockedByOverdue = overdueCount >= window || (blocked && overdueCount > 0);
        return isBlockedBySkipped() || (inflight.isEmpty() && isBlockedByOverdue);
    }

    /** Whether the client has responded to later messages, and left earlier ones unanswered beyond their timeout. */
    boolean hasSkipped() {
        return !skipped.isEmpty();
    }

    /** The timed-out deliveries that the client may still be working on, because it has responded to no later one. */
    Collection<Sent> pendingOverdue() {
        return overdue.isEmpty() ? List.of() : overdue.tailMap(lastResponded).values();
    }

    /**
     * Whether the client already has this message, waiting behind another one that has timed out. If it were sent
     * again, the client would only process it twice.
     */
    boolean hasWaitingCopyOf(DeliveryState message) {
        return isStuckBefore(message)
                && pendingOverdue().stream().anyMatch(sent -> sent.message().equals(message));
    }

    /** Whether the client may be stuck on another message that has timed out, and so cannot start on this one. */
    private boolean isStuckBefore(DeliveryState message) {
        Collection<Sent> pending = pendingOverdue();
        return !pending.isEmpty() && !pending.iterator().next().message().equals(message);
    }

    Sent nextDelivery(DeliveryState message, long now) {
        return new Sent(++deliveries, message, now);
    }

    /**
     * Sends a message. If the consumer has no room, its batch size drops to one, and then doubles with each message
     * that it accepts.
     *
     * @param alone whether to send nothing else until the client responds
     */
    OfferResult offer(Sent sent, Delivery delivery, boolean alone, Runnable onCapacity) {
        OfferResult result = OfferResult.NO_ROOM;
        try {
            if (subscriber != null) {
                result = subscriber.offer(delivery, onCapacity);
            }
        } catch (RuntimeException e) {
            log.error("Cannot dispatch a message to {}; please report this bug", clientId, e);
        }
        if (result == OfferResult.SENT) {
            if (isIdle()) {
                progressedAtNanos = sent.atNanos();
            }
            if (inflight.isEmpty()) {
                startedAtNanos = sent.atNanos();
            }
            inflight.add(sent);
            if (!skippedMessages.isEmpty() && skippedMessages.contains(sent.message())) {
                passedAtNanos.put(sent, sent.atNanos());
            }
            exclusive = alone;
            batchSize = Math.min(2 * batchSize, MAX_BATCH);
        } else if (result == OfferResult.NO_ROOM) {
            blocked = true;
            batchSize = 1;
        }
        return result;
    }

    /** Records that the consumer's connection has room again. */
    void unblock() {
        blocked = false;
    }

    /** Removes an acknowledged or rejected delivery; returns false if it was not in flight. */
    boolean responded(Sent sent, long now) {
        boolean wasOldest = !inflight.isEmpty() && inflight.iterator().next().equals(sent);
        if (!inflight.remove(sent)) {
            return false;
        }
        exclusive = false;
        passedAtNanos.remove(sent);
        progressed(sent, wasOldest, now);
        return true;
    }

    /** Like {@link #responded}, for a delivery that has timed out. */
    boolean respondedLate(Sent sent, long now) {
        if (skipped.remove(sent)) {
            skippedMessages.remove(sent.message());
        } else if (overdue.remove(sent.number()) == null) {
            return false;
        }
        progressed(sent, true, now);
        return true;
    }

    private void progressed(Sent sent, boolean startsNext, long now) {
        lastResponded = Math.max(lastResponded, sent.number());
        progressedAtNanos = now;
        if (startsNext) {
            startedAtNanos = now;
        }
        for (Sent earlier : inflight) {
            if (earlier.number() > sent.number()) {
                break;
            }
            passedAtNanos.putIfAbsent(earlier, now);
        }
    }

    /** How long the client has been able to work on its oldest message in flight; 0 if it has none. */
    long workingNanos(long now) {
        return inflight.isEmpty() ? 0 : now - startedAtNanos;
    }

    /**
     * How long the client has made no progress. Unlike {@link #workingNanos}, this keeps counting after the message has
     * timed out.
     */
    long stalledNanos(long now) {
        boolean hasTimedOut = !pendingOverdue().isEmpty() || isBlockedBySkipped();
        return hasTimedOut ? now - progressedAtNanos : workingNanos(now);
    }

    /**
     * Times out the oldest delivery in flight, which must exist. If the client has responded to no later delivery, it
     * may be stuck, so all its other deliveries end too.
     */
    Timeout timeOut(long now) {
        Sent oldest = inflight.iterator().next();
        if (passedAtNanos.containsKey(oldest)) {
            inflight.remove(oldest);
            passedAtNanos.remove(oldest);
            skipped.add(oldest);
            skippedMessages.add(oldest.message());
            exclusive = false;
            startedAtNanos = inflight.isEmpty()
                    ? now
                    : passedAtNanos.getOrDefault(inflight.iterator().next(), now);
            return new Timeout(List.of(oldest.message()), List.of());
        }
        int failed = isStuckBefore(oldest.message()) ? 0 : 1;
        inflight.forEach(sent -> overdue.put(sent.number(), sent));
        List<DeliveryState> all = takeInflight();
        return new Timeout(all.subList(0, failed), all.subList(failed, all.size()));
    }

    /**
     * Removes all messages in flight, and returns them, the oldest first. It also drops the reference to the
     * subscriber, so that the connection can be garbage-collected: the history of a rejected message may reference this
     * consumer for a long time.
     */
    List<DeliveryState> abandon() {
        subscriber = null;
        overdue.clear();
        skipped.clear();
        skippedMessages.clear();
        return takeInflight();
    }

    private List<DeliveryState> takeInflight() {
        List<DeliveryState> all = inflight.stream().map(Sent::message).toList();
        inflight.clear();
        passedAtNanos.clear();
        exclusive = false;
        return all;
    }
}
