package dev.mqttdq.queues.dispatch;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The delivery history of one message. It is kept in memory only. Confined to the queue's loop. */
final class DeliveryState {

    /**
     * Limits {@link #failedClients}. A message may crash its workers for days, and they may get a new client ID at each
     * restart.
     */
    private static final int MAX_FAILED_CLIENTS = 256;

    final long offset;

    /** Null if the queue has no groups. */
    @Nullable
    String group;

    /** The number of deliveries. */
    int attempts;

    /** The failures that count towards {@code max_deliveries}. */
    int failures;

    /**
     * How often a consumer disconnected while it had this message and others in flight, so that it is unknown which of
     * them was the cause.
     */
    int interruptions;

    /**
     * The interruptions in which this message was the consumer's oldest. They are added to {@link #failures} if a
     * consumer later disconnects with only this message in flight.
     */
    int unprovenFailures;

    /** Whether the message waits for an idle consumer, so that it can be tried alone. */
    boolean awaitsIdleConsumer;

    /** How often the message has been delayed for a retry, which determines its back-off. */
    int waits;

    /** The IDs of the clients at which a delivery of this message has failed, the latest last. */
    Set<String> failedClients = Set.of();

    /**
     * The consumers that rejected the message or could not receive it in this round. In a <i>round</i>, each consumer
     * is tried at most once; the message then waits for the next round.
     */
    Set<Consumer> excluded = Set.of();

    /** When the next round begins. */
    long retryAtNanos;

    /** Whether an acknowledgement arrived after its timeout. */
    boolean acknowledged;

    /** Whether at least one of the failures was a lost connection of the device. */
    boolean failedByClose;

    /** Whether the message must wait for the next round even if a new connection could take it earlier. */
    boolean throttled;

    /** Null unless the message waits for its device to subscribe to a filter that matches its topic. */
    @Nullable
    Unmatched unmatched;

    record Unmatched(Consumer device, long sinceNanos, String cause) {}

    DeliveryState(long offset, int attempts) {
        this.offset = offset;
        this.attempts = attempts;
    }

    /** A predicate for the consumers that may get this message in the current round. */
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

    /**
     * Whether the message has failed at more than two clients. From then on, a client that has not tried it is no
     * reason to skip the back-off, because that is often just a restarted worker with a new client ID.
     */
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

    /** Begins the next round, in which all consumers may get the message again. */
    void nextRound() {
        excluded = Set.of();
        awaitsIdleConsumer = false;
        throttled = false;
        waits++;
    }
}
