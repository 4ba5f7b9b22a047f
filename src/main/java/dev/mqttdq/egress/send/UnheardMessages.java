package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Holds back the messages that have reached no subscriber, with all later ones of their {@link OrderKey}. The keys take
 * turns to send one <em>probe</em>, so that the repeats do not grow with their number. Belongs to the connector's loop.
 */
final class UnheardMessages {

    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    private record Key(PartitionFeed feed, String orderKey) {

        static Key of(Delivery delivery) {
            PartitionFeed feed = delivery.feed;
            String topic = delivery.message.message().topic();
            return new Key(feed, feed.ordersAllTopics() ? OrderKey.ALL : OrderKey.of(topic));
        }
    }

    private final Collection<Delivery> inflight;

    /** The parked keys, in the order of their probes. */
    private final Set<Key> waiting = new LinkedHashSet<>();

    private final Set<Key> probed = new HashSet<>();

    /** The partitions that wait as a whole, with the time of their next probe. */
    private final Map<PartitionFeed, Long> stopped = new LinkedHashMap<>();

    /** By order key, the messages that wait for a subscriber while later ones of that key are still in flight. */
    private final Map<Key, List<Delivery>> followed = new HashMap<>();

    private long nextProbeNanos;

    /** @param inflight a live view of the sender's deliveries */
    UnheardMessages(Collection<Delivery> inflight) {
        this.inflight = inflight;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && stopped.isEmpty();
    }

    /** Whether a later message of its key is in flight for which the remote will not report a missing subscriber. */
    boolean mayBeOvertaken(Delivery delivery) {
        return hasLaterInflight(delivery, later -> later.publish().qos() != Qos.AT_LEAST_ONCE);
    }

    private boolean hasLaterInflight(Delivery delivery, Predicate<Delivery> test) {
        Key key = Key.of(delivery);
        return inflight.stream()
                .filter(other -> other.message.offset() > delivery.message.offset())
                .anyMatch(later -> test.test(later) && Key.of(later).equals(key));
    }

    void add(Delivery delivery, long nowNanos) {
        Key key = Key.of(delivery);
        if (key.feed.ordersAllTopics()) {
            key.feed.withhold(delivery.message);
            stopped.put(key.feed, nowNanos + PROBE_INTERVAL.toNanos());
        } else {
            if (waiting.isEmpty()) {
                nextProbeNanos = nowNanos + PROBE_INTERVAL.toNanos();
            }
            key.feed.awaitSubscriber(delivery.message);
            probed.remove(key);
            waiting.add(key);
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
     * @param overtaken settles an earlier message that can no longer arrive in order. The remote has accepted that one
     *     too, so it is as delivered as it would be without a wait.
     */
    void accepted(Delivery delivery, Consumer<Delivery> overtaken) {
        if (isEmpty() && probed.isEmpty()) {
            return;
        }
        Key key = Key.of(delivery);
        if (!delivery.hadNoSubscribers()) {
            for (Delivery earlier : followed.getOrDefault(key, List.of())) {
                if (earlier.message.offset() < delivery.message.offset() && key.feed.reclaim(earlier.message)) {
                    overtaken.accept(earlier);
                }
            }
            followed.remove(key);
            if (probed.contains(key) || waiting.contains(key)) {
                resumeKeys();
            }
        }
        probed.remove(key);
        forgetUnlessFollowed(key, delivery);
        if (!key.feed.hasWithheld()) {
            stopped.remove(key.feed);
        }
    }

    /** Whether the feed must send nothing now. */
    boolean stops(PartitionFeed feed, long nowNanos) {
        Long probeAt = stopped.isEmpty() ? null : stopped.get(feed);
        return probeAt != null && (probeAt - nowNanos > 0 || feed.hasInflight() || feed.hasWithheld());
    }

    /**
     * Begins the next probe if one is due, and returns the time until the following one.
     *
     * @param mayWait whether a partition may go on waiting as a whole
     */
    Duration probe(Predicate<PartitionFeed> mayWait, long nowNanos) {
        for (PartitionFeed feed : List.copyOf(stopped.keySet())) {
            if (feed.hasWithheld() && !feed.hasInflight()) {
                feed.rewind();
            }
            if (!feed.hasWithheld() && !mayWait.test(feed)) {
                stopped.remove(feed);
            }
        }
        if (!waiting.isEmpty() && nowNanos - nextProbeNanos >= 0) {
            nextProbeNanos = nowNanos + PROBE_INTERVAL.toNanos();
            Key next = waiting.iterator().next();
            waiting.remove(next);
            probed.add(next);
            next.feed.resume(next.orderKey);
        }
        return Duration.ofNanos(Stream.concat(stopped.values().stream(), Stream.of(nextProbeNanos))
                .mapToLong(due -> due - nowNanos)
                .filter(wait -> wait > 0)
                .min()
                .orElse(PROBE_INTERVAL.toNanos()));
    }

    /** Sends the messages of all parked keys again. */
    void resumeKeys() {
        List<Key> resumed = List.copyOf(waiting);
        waiting.clear();
        probed.clear();
        resumed.forEach(key -> key.feed.resume(key.orderKey));
    }

    /** All feeds have been rewound. */
    void clear() {
        waiting.clear();
        probed.clear();
        stopped.clear();
        followed.clear();
    }
}
