package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.Holds.Probe;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Holds back the messages that have reached no subscriber, by <em>key</em>: a topic, or a whole partition. The held
 * keys take turns to resend one message as a <em>probe</em>, so that the number of repeats grows neither with the keys
 * nor with the reconnects. Belongs to the connector's loop.
 */
final class UnheardMessages {

    private static final long FIRST_PROBE_NANOS = Duration.ofSeconds(2).toNanos();

    /** The interval between probes doubles up to this, because each probe can trigger a rule at the remote again. */
    private static final long MAX_PROBE_NANOS = Duration.ofSeconds(16).toNanos();

    /**
     * A partition stops waiting as a whole when it reaches this part of its size limit. It would otherwise overflow,
     * and drop messages of other topics.
     */
    private static final double NEARLY_FULL = 0.9;

    private record Key(PartitionFeed feed, String key) {

        boolean mayWait() {
            return !key.equals(OrderKey.ALL) || !feed.isFilledTo(NEARLY_FULL);
        }
    }

    private final Hold reason;
    private final PartitionFeeds feeds;
    private final Collection<Delivery> inflight;

    /** By key, the held messages after which later messages of that key are still in flight. */
    private final Map<Key, List<Delivery>> followed = new HashMap<>();

    private long probeNanos;
    private long nextProbeNanos;

    /** @param inflight a live view of the sender's deliveries */
    UnheardMessages(Hold reason, PartitionFeeds feeds, Collection<Delivery> inflight) {
        this.feeds = feeds;
        this.reason = reason;
        this.inflight = inflight;
    }

    private Key keyOf(Delivery delivery) {
        return new Key(delivery.feed, delivery.feed.holds().keyOf(delivery.message, reason));
    }

    boolean isEmpty() {
        return !feeds.any(feed -> feed.holds().hasAny(reason));
    }

    /**
     * Whether the message can wait without harm. A later message of its key with QoS 0 or 2 that is in flight is not
     * retried, so a retry of this one would arrive out of order.
     */
    boolean canHold(Delivery delivery) {
        return keyOf(delivery).mayWait()
                && !hasLaterInflight(delivery, later -> later.publish().qos() != Qos.AT_LEAST_ONCE);
    }

    private boolean hasLaterInflight(Delivery delivery, Predicate<Delivery> test) {
        Key key = keyOf(delivery);
        return inflight.stream()
                .filter(other -> other.message.offset() > delivery.message.offset())
                .anyMatch(later -> test.test(later) && keyOf(later).equals(key));
    }

    /** @param isKnown whether its topic has had a subscriber before */
    void add(Delivery delivery, boolean isKnown, long nowNanos) {
        if (isEmpty()) {
            probeNanos = FIRST_PROBE_NANOS;
            nextProbeNanos = nowNanos + probeNanos;
        }
        Key key = keyOf(delivery);
        key.feed.retryLater(delivery.message, reason, null);
        if (isKnown) {
            key.feed.holds().lostSubscriber(delivery.message, reason);
        }
        followed.computeIfAbsent(key, any -> new ArrayList<>()).add(delivery);
        forgetUnlessFollowed(key, delivery);
    }

    private void forgetUnlessFollowed(Key key, Delivery delivery) {
        if (!hasLaterInflight(delivery, later -> true)) {
            followed.remove(key);
        }
    }

    /**
     * The remote has accepted a message that does not wait.
     *
     * @param overtaken removes an earlier message from the queue that cannot arrive in order any more. The remote has
     *     accepted that one too, so it counts as delivered, as it would without a wait.
     */
    void accepted(Delivery delivery, Consumer<Delivery> overtaken) {
        if (followed.isEmpty() && !delivery.feed.holds().hasAny(reason)) {
            return;
        }
        Key key = keyOf(delivery);
        if (!delivery.hadNoSubscribers()) {
            boolean wasHeld = key.feed.holds().contains(key.key, reason);
            for (Delivery earlier : followed.getOrDefault(key, List.of())) {
                if (earlier.message.offset() < delivery.message.offset() && key.feed.reclaim(earlier.message)) {
                    overtaken.accept(earlier);
                }
            }
            followed.remove(key);
            if (wasHeld) {
                releaseAll();
            }
        }
        forgetUnlessFollowed(key, delivery);
    }

    /** Begins a probe if one is due, and returns the time until the next. */
    Duration probe(long nowNanos) {
        if (nowNanos - nextProbeNanos < 0) {
            return Duration.ofNanos(nextProbeNanos - nowNanos);
        }
        feeds.all().stream()
                .filter(feed -> !new Key(feed, OrderKey.ALL).mayWait())
                .forEach(feed -> feed.holds().release(OrderKey.ALL, reason));
        // A topic that has had a subscriber is probed first. Any other may never get one, so its probe shows less.
        feeds.all().stream()
                .flatMap(feed -> feed.holds().probes(reason, feed::isRetryable))
                .max(Comparator.comparing(Probe::hadSubscriber).thenComparingLong(Probe::idleNanos))
                .ifPresent(next -> {
                    probeNanos = Math.min(MAX_PROBE_NANOS, 2 * probeNanos);
                    nextProbeNanos = nowNanos + probeNanos;
                    next.begin().run();
                });
        return Duration.ofNanos(probeNanos);
    }

    /** Sends the messages of all held keys again. */
    void releaseAll() {
        feeds.forEach(feed -> feed.holds().releaseAll(reason));
    }

    /** Nothing is in flight any more. The keys stay held. */
    void rewound() {
        followed.clear();
    }
}
