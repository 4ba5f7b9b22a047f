package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.BackOff;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Empties a session before it is ended. It unsubscribes all filters, so that the other members of a share group receive
 * the new messages, and waits until the broker's backlog is stored and acknowledged.
 * A new connection starts a new drain. Belongs to the session's loop.
 */
final class SessionDrain {

    private static final Duration POLL = Duration.ofSeconds(1);

    private static final String UNSAVED = "cannot unsubscribe until the broker sessions are saved";

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final SessionStore store;
    private final CatchUp catchUp;
    private final Runnable onDrained;
    private boolean catchesUp;

    SessionDrain(LocalSubscription subscription, SessionContext context, Intake intake, Runnable onDrained) {
        this.subscription = subscription;
        this.context = context;
        store = context.store();
        catchUp = new CatchUp(subscription, context, intake);
        this.onDrained = onDrained;
    }

    /**
     * Makes the drain stay subscribed until the backlog has arrived, because a broker may discard it at the
     * UNSUBSCRIBE. An instance that shuts down has no time for that.
     */
    void catchUpFirst() {
        catchesUp = true;
    }

    /** Cancels {@link #catchUpFirst}, and returns whether the drain was still waiting for the backlog. */
    boolean skipCatchUp() {
        boolean was = catchesUp;
        catchesUp = false;
        return was;
    }

    CatchUp catchUp() {
        return catchUp;
    }

    void begin(ConnectionScope scope) {
        if (!context.move().awaited().isEmpty()) {
            scope.schedule(POLL, () -> begin(scope));
        } else if (catchesUp && !divertsMessages()) {
            new EarlierFilters(subscription, context, catchUp, store.filters(subscription.clientId()))
                    .catchUp(scope, false, () -> leave(scope));
        } else {
            leave(scope);
        }
    }

    /**
     * Whether staying subscribed would take messages from another bridge. If a removed bridge is in the same share
     * group as its successor, it would get a part of the new messages, and store them in a queue that nothing delivers.
     */
    private boolean divertsMessages() {
        return context.primary() && store.sharesGroup(subscription);
    }

    private void leave(ConnectionScope scope) {
        catchesUp = false;
        store.leaving(subscription);
        // Unsubscribe only once the store has recorded that the filters are no longer granted. A session that
        // subscribes again on every connection does not rely on that record, and need not wait for the disk.
        if (store.revoke(subscription.clientId(), store.earlierFilters(subscription))
                || !subscription.resubscribingReplays(scope.connack().features().version())) {
            catchUp.afterUnsubscribe(scope, answered -> unsubscribe(scope, answered), onDrained);
        } else {
            scope.retry(UNSAVED, BackOff.STEADY, () -> leave(scope));
        }
    }

    private void unsubscribe(ConnectionScope scope, Runnable answered) {
        List<String> filters = Stream.concat(
                        subscription.subscribedFilters().stream(), store.earlierFilters(subscription).stream())
                .toList();
        scope.unsubscribe(filters, answered, refusal -> {
            String problem = subscription.source().displayName() + " refused to unsubscribe: " + refusal.getMessage();
            scope.retry(problem, BackOff.STEADY, () -> leave(scope));
        });
    }
}
