package dev.mqttdq.queues.dispatch;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The delivery history of one message. It is kept in memory only. Confined to the queue's loop. */
final class DeliveryState {

    /** Workers that it crashes may get a new client ID at each restart, for days. */
    private static final int MAX_FAILED_CLIENTS = 256;

    final long offset;

    /** Null if the queue has no groups. */
    @Nullable
    String group;

    /** The number of deliveries. */
    int attempts;

    /** The failures that count towards {@code max_deliveries}. */
    int failures;

    /** Disconnects while its consumer had other messages too. */
    int interruptions;

    /** The interruptions in which it was the oldest. They become failures if a disconnect recurs with it alone. */
    int unprovenFailures;

    /** Whether it waits for an idle consumer, to be tried alone. */
    boolean awaitsIdleConsumer;

    /** How often it was delayed. */
    int waits;

    /** The client IDs that have failed it, the latest last. */
    Set<String> failedClients = Set.of();

    /** The consumers that rejected it or could not receive it in this round. Each is tried once before it waits. */
    Set<Consumer> excluded = Set.of();

    /** When the next round begins. */
    long retryAtNanos;

    /** Whether an acknowledgement arrived after its timeout. */
    boolean acknowledged;

    /** Whether a lost connection of its device is among its failures. */
    boolean failedByClose;

    /** Whether even a new connection must wait for the next round. */
    boolean throttled;

    /** Null unless it waits for its device to subscribe to its topic. */
    @Nullable
    Unmatched unmatched;

    record Unmatched(Consumer device, long sinceNanos, String cause) {}

    DeliveryState(long offset, int attempts) {
        this.offset = offset;
        this.attempts = attempts;
    }

    /** Accepts the consumers that may get it in this round. */
    Predicate<Consumer> suitable() {
        if (!awaitsIdleConsumer && excluded.isEmpty()) {
            return Consumers.ANY;
        }
        return consumer -> !excluded.contains(consumer) && (!awaitsIdleConsumer || consumer.isIdle());
    }

    /** Excludes one more consumer, and forgets those that have left. */
    void exclude(Consumer consumer, Set<Consumer> attached) {
        Set<Consumer> all = new HashSet<>(excluded);
        all.retainAll(attached);
        all.add(consumer);
        excluded = Set.copyOf(all);
    }

    /** A restarted worker often has a new client ID, so further clients are no reason to skip the back-off. */
    boolean hasFailedWidely() {
        return failedClients.size() > 2;
    }

    void failedAt(String clientId) {
        Set<String> all = new LinkedHashSet<>(failedClients);
        all.add(clientId);
        if (all.size() > MAX_FAILED_CLIENTS) {
            all.remove(all.iterator().next());
        }
        failedClients = all.size() == 1 ? Set.of(clientId) : all;
    }

    /** Opens it to all consumers again. */
    void nextRound() {
        excluded = Set.of();
        awaitsIdleConsumer = false;
        throttled = false;
        waits++;
    }
}
