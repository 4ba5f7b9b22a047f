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

    /** Null if it receives nothing. */
    private QueueTopic.@Nullable Target target;

    /** In the order of sending. */
    private final Set<Sent> inflight = new LinkedHashSet<>(2);

    /** Deliveries that have timed out, by their number. They count against the window until a later one is answered. */
    private final TreeMap<Long, Sent> overdue = new TreeMap<>();

    /** When the client passed over a delivery in flight, by responding to a later one. It has started it by then. */
    private final Map<Sent, Long> passedAtNanos = new HashMap<>(2);

    /** Deliveries that have timed out after the client passed over them. It may never respond to them. */
    private final Set<Sent> skipped = new HashSet<>(2);

    /** Their messages. The client is likely to skip another copy too. */
    private final Set<DeliveryState> skippedMessages = new HashSet<>(2);

    private long deliveries;
    private long lastResponded;

    /** When the client could start on its oldest message in flight. */
    private long startedAtNanos;

    /** When the client last responded, or got a message while it was idle. */
    private long progressedAtNanos;

    private int batchSize = MAX_BATCH;
    private boolean blocked;

    /** Whether it has a message that must stay its only one. */
    private boolean exclusive;

    private boolean displaced;

    /** How it got its group; null if it has displaced no other consumer. */
    GroupProblems.@Nullable Takeover takeover;

    /** One delivery of a message. They are numbered from 1 for each consumer. */
    record Sent(long number, DeliveryState message, long atNanos) {}

    /**
     * The messages of a timeout, the oldest first.
     *
     * @param failed those that the consumer could start
     * @param blocked those that may have waited behind another one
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

    /** Sends it nothing more, and closes its connection, which detaches it. */
    void displace() {
        displaced = true;
        if (subscriber != null) {
            subscriber.displace();
        }
    }

    /** Closes its connection, which detaches it. */
    void disconnectAfterTimeouts() {
        if (subscriber != null) {
            subscriber.disconnectAfterTimeouts();
        }
    }

    boolean isDisplaced() {
        return displaced;
    }

    /** Decides what it reads under these settings. Returns false if its filter or the ACL allows nothing. */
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

    /** MQTT cannot recall a delivery, so it counts against the window until the client responds. */
    void cancel(Sent sent) {
        inflight.remove(sent);
        passedAtNanos.remove(sent);
        overdue.put(sent.number(), sent);
        exclusive = false;
    }

    /** How many more messages it is likely to accept. */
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

    /** Whether it may have used up its Receive Maximum with deliveries that it will never answer. */
    boolean isBlockedBySkipped() {
        return blocked && inflight.isEmpty() && !skipped.isEmpty();
    }

    /** Whether only deliveries that have timed out use up its Receive Maximum, or this window. */
    boolean isFullOfTimeouts(int window) {
        int overdueCount = pendingOverdue().size();
        boolean isBlockedByOverdue = overdueCount >= window || (blocked && overdueCount > 0);
        return isBlockedBySkipped() || (inflight.isEmpty() && isBlockedByOverdue);
    }

    /** Whether it has responded to later messages, and left earlier ones unanswered beyond their timeout. */
    boolean hasSkipped() {
        return !skipped.isEmpty();
    }

    /** Its timed-out messages that it may still be working on, because it has responded to no later one. */
    Collection<Sent> pendingOverdue() {
        return overdue.isEmpty() ? List.of() : overdue.tailMap(lastResponded).values();
    }

    /** Whether it has this message already, behind another one that has timed out. A copy would only run twice. */
    boolean hasWaitingCopyOf(DeliveryState message) {
        return isStuckBefore(message)
                && pendingOverdue().stream().anyMatch(sent -> sent.message().equals(message));
    }

    /** Whether another message, which has timed out, may keep it from starting this one. */
    private boolean isStuckBefore(DeliveryState message) {
        Collection<Sent> pending = pendingOverdue();
        return !pending.isEmpty() && !pending.iterator().next().message().equals(message);
    }

    Sent nextDelivery(DeliveryState message, long now) {
        return new Sent(++deliveries, message, now);
    }

    /**
     * Sends a message. A consumer that had no room restarts with small batches.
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

    /** Its connection has room again. */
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

    /** How long it has been able to work on its oldest message in flight; 0 if it has none. */
    long workingNanos(long now) {
        return inflight.isEmpty() ? 0 : now - startedAtNanos;
    }

    /** How long it has been on one message, even if that has timed out. */
    long stalledNanos(long now) {
        boolean hasTimedOut = !pendingOverdue().isEmpty() || isBlockedBySkipped();
        return hasTimedOut ? now - progressedAtNanos : workingNanos(now);
    }

    /**
     * Ends the oldest delivery. If the client has responded to no later one, it may be stuck, so all others end too.
     * There must be one in flight.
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
     * Removes all messages in flight, and returns them, the oldest first. It also releases the subscriber and its
     * connection, because the history of a rejected message may reference this consumer for long.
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
