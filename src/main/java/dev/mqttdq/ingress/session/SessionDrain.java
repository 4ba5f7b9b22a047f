package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

    /** Stays subscribed until the backlog has arrived. An instance that shuts down has no time for that. */
    void catchUpFirst() {
        catchesUp = true;
    }

    /** Returns whether it was still catching up. */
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

    /** A removed bridge would put a part of its successor's new messages into its orphaned queue. */
    private boolean divertsMessages() {
        return context.primary() && store.sharesGroup(subscription);
    }

    private void leave(ConnectionScope scope) {
        catchesUp = false;
        store.leaving(subscription);
        // Only a session that relies on its stored grants has to wait for the disk.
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
        scope.connection().unsubscribe(filters, scope.<@Nullable RemoteException>onResponse(refusal -> {
            if (refusal != null) {
                String problem =
                        subscription.source().displayName() + " refused to unsubscribe: " + refusal.getMessage();
                scope.retry(problem, BackOff.STEADY, () -> leave(scope));
                return;
            }
            answered.run();
        }));
    }
}
