package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The filters that the broker has granted to a session. They are not subscribed again if that would replay retained
 * messages, so a stale grant would leave the bridge connected and without messages.
 *
 * <p>Any CONNECT can create an empty session, which only its own CONNACK reveals. While the session is disconnected,
 * grants that would be relied on are therefore suspended: removed from the store and kept in memory. After a crash in
 * that state, the next process subscribes again, and retained messages may be duplicated. Belongs to the session's
 * loop.
 */
public final class Grants {

    private final LocalSubscription subscription;
    private final SessionStore store;
    private List<TopicFilter> suspended = List.of();
    private CompletableFuture<?> suspension = CompletableFuture.completedFuture(null);

    public Grants(LocalSubscription subscription, SessionStore store) {
        this.subscription = subscription;
        this.store = store;
    }

    public List<TopicFilter> filters() {
        return suspended.isEmpty() ? store.confirmed(subscription) : suspended;
    }

    public void add(List<TopicFilter> granted) {
        if (granted.isEmpty()) {
            return;
        }
        if (!suspended.isEmpty()) {
            throw new IllegalStateException("bug: " + granted + " were granted to a disconnected session");
        }
        store.confirm(
                subscription,
                Stream.concat(filters().stream(), granted.stream()).toList());
    }

    /** Forgets all grants, because the session is new, or may be. */
    public void clear() {
        suspended = List.of();
        if (store.exists(subscription)) {
            store.confirm(subscription, List.of());
        }
    }

    /**
     * Removes the grants from the store, and keeps them in memory. Call it before a CONNECT. It writes nothing for a
     * session that subscribes on each connection anyway.
     */
    public void suspend() {
        ProtocolVersion expected = store.usedLegacyProtocol(subscription.clientId())
                ? ProtocolVersion.V4
                : subscription.source().protoVer();
        if (suspended.isEmpty() && subscription.resubscribingReplays(expected)) {
            suspended = store.confirmed(subscription);
            if (!suspended.isEmpty()) {
                store.confirm(subscription, List.of());
                suspension = store.flush(subscription.clientId());
            }
        }
    }

    /** Completes when the last {@link #suspend} is durable or has failed. */
    public CompletableFuture<?> suspension() {
        return suspension;
    }

    /** Stores the suspended grants again, when no unanswered CONNECT can have replaced the session. */
    public void resume() {
        if (!suspended.isEmpty() && store.exists(subscription)) {
            store.confirm(subscription, suspended);
        }
        suspended = List.of();
    }
}
