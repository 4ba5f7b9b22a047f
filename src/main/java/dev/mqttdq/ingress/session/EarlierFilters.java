package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicMove;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unsubscribes the filters of an earlier configuration. Those that the broker does not confirm stay stored, and are
 * retried on the next connection. Belongs to the session's loop.
 */
final class EarlierFilters {

    private static final Logger log = LoggerFactory.getLogger(EarlierFilters.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private final LocalSubscription subscription;
    private final SessionStore store;
    private final TopicMove move;
    private final CatchUp catchUp;
    private final List<String> filters;

    /** @param filters as they appear in SUBSCRIBE */
    EarlierFilters(LocalSubscription subscription, SessionContext context, CatchUp catchUp, List<String> filters) {
        this.subscription = subscription;
        store = context.store();
        move = context.move();
        this.catchUp = catchUp;
        this.filters = filters;
    }

    boolean isEmpty() {
        return filters.isEmpty();
    }

    /** Call it only after the current filters are granted, or messages that match both would be missed. */
    void remove(ConnectionScope scope) {
        catchUp(scope, true, () -> unsubscribe(scope, filters, () -> forget(scope)));
    }

    /**
     * Removes the earlier filters from the store. At a fallback server they stay stored, because the session at the
     * primary server outlasts the failover, and must unsubscribe them too.
     */
    private void forget(ConnectionScope scope) {
        if (filters.isEmpty()
                || scope.connection().server().equals(subscription.source().broker())) {
            store.confirmOnly(subscription);
        }
    }

    /**
     * Waits for the backlog of those filters whose messages are still wanted, and unsubscribes the others at once.
     *
     * @param replaced whether the session has new filters, which may overlap these
     */
    void catchUp(ConnectionScope scope, boolean replaced, Runnable then) {
        if (!filters.isEmpty() && !move.awaited().isEmpty()) {
            scope.schedule(POLL, () -> catchUp(scope, replaced, then));
            return;
        }
        List<String> wanted = filters.stream().filter(this::needsCatchUp).toList();
        if (wanted.isEmpty()) {
            then.run();
            return;
        }
        List<String> others =
                filters.stream().filter(filter -> !wanted.contains(filter)).toList();
        unsubscribe(scope, others, () -> {});
        if (replaced) {
            catchUp.beforeReplacing(scope, LocalSubscription.withoutShareGroup(wanted), then);
        } else {
            catchUp.beforeUnsubscribe(scope, then);
        }
    }

    /** Whether the filter's backlog is still wanted, and waiting for it sends no new message to a wrong remote. */
    private boolean needsCatchUp(String onWire) {
        TopicFilter filter =
                LocalSubscription.withoutShareGroup(List.of(onWire)).all().get(0);
        TopicFilters current = subscription.wanted().filter();
        // No wait is needed for a queue at the broker, because it keeps its messages after the UNSUBSCRIBE.
        if (TopicFilter.isBrokerQueue(onWire)) {
            return false;
        }
        if (current.hasBrokerQueue()) {
            // A bridge with such a queue forwards everything that it receives, so wait only if its current filters
            // cover all of the earlier one.
            return current.deliversAllOf(filter);
        }
        return switch (move.destinationOf(filter)) {
            case OTHER_REMOTE -> false;
            case SAME_REMOTE -> true;
            case NONE -> current.deliversAnyOf(filter) || hasFormerNodeName(filter);
        };
    }

    private boolean hasFormerNodeName(TopicFilter filter) {
        return RenamedTopics.of(List.of(subscription.clientId()), subscription, store)
                .successors()
                .containsKey(filter);
    }

    private void unsubscribe(ConnectionScope scope, List<String> due, Runnable done) {
        if (due.isEmpty()) {
            done.run();
            return;
        }
        // Another instance with an older configuration may still want these filters, and another bridge may not have
        // subscribed yet to the topics that an edit has moved to it.
        boolean isNeeded =
                !store.callbacks().mayUnsubscribe() || !move.awaited().isEmpty();
        // The store must first record that the filters are no longer granted, or a restart could rely on them.
        if (isNeeded || !store.revoke(subscription.clientId(), due)) {
            scope.schedule(POLL, () -> unsubscribe(scope, due, done));
            return;
        }
        scope.unsubscribe(
                due,
                done,
                refusal -> log.warn(
                        "{}: {} refused to unsubscribe {}: {}",
                        subscription.bridge(),
                        subscription.source().displayName(),
                        Printable.of(String.join(", ", due)),
                        refusal.getMessage()));
    }
}
