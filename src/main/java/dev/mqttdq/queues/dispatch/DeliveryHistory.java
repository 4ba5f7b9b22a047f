package dev.mqttdq.queues.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tracks the offsets of messages that were offered but not consumed, and holds back those that no consumer can take
 * now. Beyond {@link #MOST}, the oldest entries are evicted and count as never delivered. Confined to the queue's loop.
 */
final class DeliveryHistory {

    static final int MOST = 100_000;

    private static final Comparator<DeliveryState> BY_TIME = (one, other) -> Long.signum(one.until() - other.until());

    /** Oldest entry first. */
    private final Map<Long, DeliveryState> byOffset = new LinkedHashMap<>();

    private final TreeSet<DeliveryState> held = new TreeSet<>(BY_TIME.thenComparing(DeliveryState::offset));

    /** How many held messages each consumer has rejected, which avoids futile searches. */
    private final Map<Consumer, Integer> notFor = new HashMap<>();

    /**
     * The delivery history of one message.
     *
     * @param attempts the number of deliveries
     * @param excluded the consumers that rejected it or could not receive it in this round; each is tried once before
     *     the message waits
     * @param until the loop's time at which the next round begins
     */
    record DeliveryState(long offset, int attempts, Failures failures, Set<Consumer> excluded, long until) {

        DeliveryState {
            excluded = Set.copyOf(excluded);
        }

        /**
         * Creates the entry of a message that any consumer may get: it is new, its consumer disconnected, or its delay
         * has passed.
         */
        static DeliveryState dueToAnyone(long offset, int attempts, Failures failures) {
            return new DeliveryState(offset, attempts, failures, Set.of(), 0);
        }

        /** Returns the entry after one more failed attempt. */
        DeliveryState failed(int attempt, Failures now) {
            return new DeliveryState(offset, attempt, now, excluded, until);
        }

        /** Returns the entry with one more excluded consumer. Detached ones are dropped. */
        DeliveryState notFor(Consumer another, Set<Consumer> attached, long until) {
            Set<Consumer> all = new HashSet<>(excluded);
            all.retainAll(attached);
            all.add(another);
            return new DeliveryState(offset, attempts, failures, all, until);
        }

        /** Returns the entry for any consumer, but only after a delay. */
        DeliveryState heldUntil(long due) {
            return new DeliveryState(offset, attempts, failures, Set.of(), due);
        }
    }

    /**
     * The failures that count towards {@code max_deliveries}. A consumer's repeated failure counts only after all other
     * eligible consumers have failed too, so that one broken worker cannot exhaust a message for which healthy ones
     * have no room yet.
     *
     * @param waits how often it was delayed
     * @param clients those that have failed it
     */
    record Failures(int count, int waits, Set<String> clients) {

        static final Failures NONE = new Failures(0, 0, Set.of());

        Failures {
            clients = Set.copyOf(clients);
        }

        /** @param others the consumers that may still take it */
        Failures by(String client, Collection<Consumer> others) {
            if (clients.contains(client)
                    && !others.stream().map(Consumer::clientId).allMatch(clients::contains)) {
                return this;
            }
            Set<String> all = new HashSet<>(clients);
            all.add(client);
            return new Failures(count + 1, waits, all);
        }

        Failures waited() {
            return new Failures(count, waits + 1, clients);
        }
    }

    /** @param before the attempts to assume for an unknown message */
    DeliveryState of(long offset, int before) {
        DeliveryState known = byOffset.get(offset);
        return known == null ? DeliveryState.dueToAnyone(offset, before, Failures.NONE) : known;
    }

    void remember(DeliveryState entry) {
        byOffset.put(entry.offset(), entry);
        if (byOffset.size() > MOST) {
            byOffset.remove(byOffset.keySet().iterator().next());
        }
    }

    void forget(long offset) {
        byOffset.remove(offset);
    }

    /** How many are held back. */
    int held() {
        return held.size();
    }

    void hold(DeliveryState entry) {
        held.add(entry);
        entry.excluded().forEach(consumer -> notFor.merge(consumer, 1, Integer::sum));
    }

    /** Releases messages that this consumer has not rejected, the longest held first. */
    List<Long> takeFor(Consumer consumer, int max) {
        if (held.size() == notFor.getOrDefault(consumer, 0)) {
            return List.of();
        }
        List<DeliveryState> found = held.stream()
                .filter(entry -> !entry.excluded().contains(consumer))
                // A consumer that disconnected with this message must not be the next to get it.
                .filter(entry -> !entry.excluded().isEmpty()
                        || !entry.failures().clients().contains(consumer.clientId()))
                .limit(max)
                .toList();
        found.forEach(this::letGo);
        return found.stream().map(DeliveryState::offset).toList();
    }

    /** Releases the messages whose delay has passed. */
    List<Long> takeDue(long now) {
        List<Long> due = new ArrayList<>();
        while (!held.isEmpty() && held.first().until() - now <= 0) {
            DeliveryState first = held.first();
            letGo(first);
            byOffset.computeIfPresent(
                    first.offset(),
                    (offset, entry) -> DeliveryState.dueToAnyone(
                            offset, entry.attempts(), entry.failures().waited()));
            due.add(first.offset());
        }
        return due;
    }

    /** The time until the next delay passes; empty if no message is held. */
    Optional<Duration> untilNextIsDue(long now) {
        return held.isEmpty()
                ? Optional.empty()
                : Optional.of(Duration.ofNanos(Math.max(0, held.first().until() - now)));
    }

    private void letGo(DeliveryState entry) {
        held.remove(entry);
        entry.excluded()
                .forEach(consumer -> notFor.computeIfPresent(consumer, (same, count) -> count == 1 ? null : count - 1));
    }
}
