package dev.mqttdq.queues.dispatch;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The dispatched messages that no consumer can take now, until their retry is due. A message's state must not change
 * while it is held. Confined to the queue's loop.
 */
final class HeldMessages {

    private static final Comparator<DeliveryState> BY_TIME =
            (one, other) -> Long.signum(one.retryAtNanos - other.retryAtNanos);

    private final TreeSet<DeliveryState> held = new TreeSet<>(BY_TIME.thenComparingLong(message -> message.offset));
    private final Map<String, DeliveryState> byGroup = new HashMap<>();

    // How many held messages exclude each consumer, and how many wait for an idle consumer. With these counts, takeFor
    // can skip a search that would find nothing.
    private final Map<Consumer, Integer> exclusions = new HashMap<>();
    private int awaitingIdle;

    int size() {
        return held.size();
    }

    void add(DeliveryState message) {
        held.add(message);
        if (message.group != null) {
            byGroup.put(message.group, message);
        }
        count(message, 1);
    }

    @Nullable
    DeliveryState of(@Nullable String group) {
        return byGroup.get(group);
    }

    /** Removes a message, and returns whether it was held. */
    boolean remove(DeliveryState message) {
        if (!held.remove(message)) {
            return false;
        }
        byGroup.remove(message.group, message);
        count(message, -1);
        return true;
    }

    private void count(DeliveryState message, int change) {
        if (message.awaitsIdleConsumer) {
            awaitingIdle += change;
        }
        for (Consumer consumer : message.excluded) {
            exclusions.merge(consumer, change, Integer::sum);
            exclusions.remove(consumer, 0);
        }
    }

    /** Removes messages that this consumer may get before they are due, the earliest first. */
    List<DeliveryState> takeFor(Consumer consumer, int max) {
        if (held.size() == exclusions.getOrDefault(consumer, 0) || held.size() == awaitingIdle && !consumer.isIdle()) {
            return List.of();
        }
        Stream<DeliveryState> readable =
                consumer.group() == null ? held.stream() : Stream.ofNullable(byGroup.get(consumer.group()));
        List<DeliveryState> found = readable.filter(message -> mayGoEarlyTo(consumer, message))
                .limit(max)
                .toList();
        found.forEach(this::remove);
        return found;
    }

    private static boolean mayGoEarlyTo(Consumer consumer, DeliveryState message) {
        if (message.throttled) {
            return false;
        }
        if (message.awaitsIdleConsumer || !message.excluded.isEmpty()) {
            return message.suitable().test(consumer);
        }
        // The message is held after a disconnect, so only a client at which it has not failed may get it early.
        return !message.failedClients.contains(consumer.clientId()) && !message.hasFailedWidely();
    }

    List<DeliveryState> takeDue(long now) {
        List<DeliveryState> due = held.stream()
                .takeWhile(message -> message.retryAtNanos - now <= 0)
                .toList();
        due.forEach(this::remove);
        return due;
    }

    /** The time until the next retry is due; empty if no message is held. */
    Optional<Duration> untilNextIsDue(long now) {
        if (held.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Duration.ofNanos(Math.max(0, held.first().retryAtNanos - now)));
    }
}
