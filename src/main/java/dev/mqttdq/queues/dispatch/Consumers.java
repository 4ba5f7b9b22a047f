package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.store.PartitionQueue;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The subscribed consumers of a queue, arranged by whether they read the whole queue or one group. It tracks which of
 * them have room for more messages, and tells the store which groups have a consumer of their own with room. Confined
 * to the queue's loop.
 */
final class Consumers {

    /** The predicate that accepts every consumer. It is recognized by identity, which saves testing each consumer. */
    static final Predicate<Consumer> ANY = consumer -> true;

    /**
     * How many {@link #silent} consumers are searched for an example to report. The search is limited because a whole
     * fleet can be silent, and each of its connects updates the finding.
     */
    private static final int MAX_EXAMINED = 100;

    private final PartitionQueue store;
    private final RandomGenerator random;

    private final Pool ofWholeQueue = new Pool();
    private final Map<String, Pool> byGroup = new HashMap<>();
    private final Map<Consumer, Pool> pools = new LinkedHashMap<>();

    /**
     * The consumers that receive nothing, because their filter does not fit the queue's current settings or the ACL
     * denies them.
     */
    private final Set<Consumer> silent = new LinkedHashSet<>();

    private MessageQueueSettings settings;

    /** Consumers that read the same messages. */
    private static final class Pool {
        final Set<Consumer> all = new LinkedHashSet<>(2);

        /** The least recently served first. */
        final Set<Consumer> withRoom = new LinkedHashSet<>(2);

        boolean requested;
    }

    Consumers(MessageQueueSettings settings, PartitionQueue store, RandomGenerator random) {
        this.settings = settings;
        this.store = store;
        this.random = random;
    }

    void reconfigure(MessageQueueSettings next) {
        boolean sameTargets = next.groupLevels() == settings.groupLevels()
                && next.servesDevices() == settings.servesDevices()
                && next.topicFilter().equals(settings.topicFilter());
        settings = next;
        Stream.concat(pools.keySet().stream(), silent.stream())
                .toList()
                .forEach(sameTargets ? this::update : this::rebind);
    }

    void add(Consumer consumer) {
        if (!consumer.bind(settings)) {
            silent.add(consumer);
            return;
        }
        String group = consumer.group();
        Pool pool = group == null ? ofWholeQueue : byGroup.computeIfAbsent(group, any -> new Pool());
        pool.all.add(consumer);
        pools.put(consumer, pool);
        update(consumer);
    }

    /** Removes a consumer, and returns whether it was subscribed. */
    boolean remove(Consumer consumer) {
        Pool pool = pools.remove(consumer);
        if (pool == null) {
            return silent.remove(consumer);
        }
        pool.all.remove(consumer);
        pool.withRoom.remove(consumer);
        updateRequest(consumer.group(), pool);
        if (pool.all.isEmpty()) {
            byGroup.remove(consumer.group());
        }
        return true;
    }

    /**
     * Determines again whether a consumer reads the whole queue, one group or nothing. Call it after a change of the
     * queue's settings or of the ACL.
     */
    void rebind(Consumer consumer) {
        if (remove(consumer)) {
            add(consumer);
        }
    }

    /** Updates whether a consumer has room. One that still has room keeps its place in the serving order. */
    void update(Consumer consumer) {
        Pool pool = pools.get(consumer);
        if (pool == null) {
            return;
        }
        if (room(consumer) > 0) {
            pool.withRoom.add(consumer);
        } else {
            pool.withRoom.remove(consumer);
        }
        updateRequest(consumer.group(), pool);
    }

    private void updateRequest(@Nullable String group, Pool pool) {
        boolean hasRoom = !pool.withRoom.isEmpty();
        if (group != null && hasRoom != pool.requested) {
            pool.requested = hasRoom;
            store.requestGroup(group, hasRoom);
        }
    }

    /** Moves a consumer that has just received a message to the end of the serving order. */
    void served(Consumer consumer) {
        Objects.requireNonNull(pools.get(consumer)).withRoom.remove(consumer);
        update(consumer);
    }

    /** The consumers that receive messages, which excludes the silent ones. */
    Set<Consumer> receiving() {
        return pools.keySet();
    }

    int silent() {
        return silent.size();
    }

    /** The status finding about subscriptions that receive nothing, with one example; null if there are none. */
    @Nullable
    QueueFinding silentFinding() {
        if (silent.isEmpty()) {
            return null;
        }
        Optional<Consumer> related = silent.stream()
                .limit(MAX_EXAMINED)
                .filter(consumer -> consumer.topic().overlaps(settings))
                .findFirst();
        Consumer example = related.orElse(silent.iterator().next());
        String filter = settings.topicFilter().value();
        String cause = settings.hasGroups()
                ? " subscriptions receive nothing, because they do not name one whole group of " + filter
                        + ", or the ACL denies some of their groups"
                : " subscriptions use a filter other than " + filter + " and receive nothing";
        // If the filters match none of this queue's topics, the clients miss none of its messages, so a notice is
        // enough.
        QueueFinding.Severity severity =
                related.isPresent() ? QueueFinding.Severity.WARNING : QueueFinding.Severity.NOTICE;
        return QueueFinding.Kind.SILENT_SUBSCRIPTIONS.with(
                severity,
                silent.size() + cause + ", such as "
                        + Printable.of(example.topic().topic()) + " of " + Printable.of(example.clientId()));
    }

    /** Whether another connection has subscribed to this consumer's group after it. */
    boolean hasSuccessor(Consumer consumer) {
        Pool own = byGroup.get(consumer.group());
        return own != null
                && own.all.stream()
                        .dropWhile(other -> !other.equals(consumer))
                        .anyMatch(other -> !other.sharesConnectionWith(consumer));
    }

    boolean anyReadsOneGroup() {
        return !byGroup.isEmpty();
    }

    /**
     * The consumers that read a group's messages, including those of the whole queue. Pass null for a message without a
     * group.
     */
    Stream<Consumer> of(@Nullable String group) {
        Pool own = byGroup.get(group);
        return own == null ? ofWholeQueue.all.stream() : Stream.concat(own.all.stream(), ofWholeQueue.all.stream());
    }

    boolean hasRoom(@Nullable String group, Predicate<Consumer> suitable) {
        return !candidates(group, suitable).isEmpty();
    }

    /** Chooses a suitable consumer with room for a group's message; null if there is none. */
    @Nullable
    Consumer next(@Nullable String group, Predicate<Consumer> suitable) {
        Collection<Consumer> candidates = candidates(group, suitable);
        if (candidates.isEmpty()) {
            return null;
        }
        return switch (settings.dispatchStrategy()) {
            case RANDOM ->
                candidates.stream()
                        .skip(random.nextInt(candidates.size()))
                        .iterator()
                        .next();
            case ROUND_ROBIN -> candidates.iterator().next();
            case LEAST_INFLIGHT -> Collections.min(candidates, Comparator.comparingInt(Consumer::inflight));
        };
    }

    /**
     * The suitable consumers with room. Those of the whole queue are considered only if the group has no such consumer
     * of its own.
     */
    private Collection<Consumer> candidates(@Nullable String group, Predicate<Consumer> suitable) {
        Pool own = byGroup.get(group);
        Collection<Consumer> found = own == null ? List.of() : candidates(own, suitable);
        return found.isEmpty() ? candidates(ofWholeQueue, suitable) : found;
    }

    private static Collection<Consumer> candidates(Pool pool, Predicate<Consumer> suitable) {
        if (suitable.equals(ANY)) {
            return pool.withRoom;
        }
        return pool.withRoom.stream().filter(suitable).toList();
    }

    /** How many more messages a consumer can take; 0 for one that receives nothing. */
    int room(Consumer consumer) {
        return pools.containsKey(consumer) ? consumer.room(settings.consumerMaxInflight()) : 0;
    }

    /** The free capacity of the consumers of the whole queue, up to a limit. */
    int room(int limit) {
        int room = 0;
        for (Consumer consumer : ofWholeQueue.withRoom) {
            room += room(consumer);
            if (room >= limit) {
                return limit;
            }
        }
        return room;
    }
}
