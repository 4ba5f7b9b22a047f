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
 * The subscribed consumers of a queue, by what they read, and which of them have room. It keeps the store informed of
 * the groups whose own consumers have room. Confined to the queue's loop.
 */
final class Consumers {

    /** Accepts every consumer, without the cost of testing each. */
    static final Predicate<Consumer> ANY = consumer -> true;

    /** A whole fleet can be silent, and each of its connects updates the finding. */
    private static final int MAX_EXAMINED = 100;

    private final PartitionQueue store;
    private final RandomGenerator random;

    private final Pool ofWholeQueue = new Pool();
    private final Map<String, Pool> byGroup = new HashMap<>();
    private final Map<Consumer, Pool> pools = new LinkedHashMap<>();

    /** Their filter or the ACL allows them nothing under the current settings. */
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

    /** Returns whether it was subscribed. */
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

    /** Decides again what it reads. */
    void rebind(Consumer consumer) {
        if (remove(consumer)) {
            add(consumer);
        }
    }

    /** Updates whether it has room, without changing its position. */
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

    /** Moves it to the end. */
    void served(Consumer consumer) {
        Objects.requireNonNull(pools.get(consumer)).withRoom.remove(consumer);
        update(consumer);
    }

    /** Those that receive messages. */
    Set<Consumer> receiving() {
        return pools.keySet();
    }

    int silent() {
        return silent.size();
    }

    /** Names one of the silent subscriptions; null if there is none. */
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
        // A client that asks for none of this queue's topics misses none of its messages.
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

    /** Those that read a group's messages; null stands for a message without a group. */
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

    /** A group's own consumers come before those of the whole queue. */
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

    /** 0 for a consumer that receives nothing. */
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
