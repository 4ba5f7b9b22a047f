package dev.mqttdq.listener;

import dev.mqttdq.listener.QueueSubscription.Options;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of disconnected clients, until their sessions expire. Messages are never stored here, only in the queues. At the limit,
 * the sessions that disconnected first are evicted. Thread-safe.
 */
final class OfflineSubscriptions {

    private final LongSupplier nanoTime;
    private final int most;
    /** In order of disconnection. */
    private final Map<ClientName, Session> away = new LinkedHashMap<>();

    private record Session(Map<String, Options> subscriptions, long until) {

        boolean isOver(long now) {
            return until - now <= 0;
        }
    }

    OfflineSubscriptions(int most, LongSupplier nanoTime) {
        this.most = most;
        this.nanoTime = nanoTime;
    }

    /** Stores the subscriptions of a client that disconnected. */
    synchronized void keep(ClientName client, Map<String, Options> subscriptions, Duration expiry) {
        away.remove(client);
        if (!expiry.isZero()) {
            long now = nanoTime.getAsLong();
            away.put(client, new Session(subscriptions, now + expiry.toNanos()));
            Map.Entry<ClientName, Session> first = away.entrySet().iterator().next();
            if (away.size() > most || first.getValue().isOver(now)) {
                away.remove(first.getKey());
            }
        }
    }

    /** Removes and returns the subscriptions of a client that reconnected; null if it has no session. */
    synchronized @Nullable Map<String, Options> take(ClientName client) {
        Session session = away.remove(client);
        return session == null || session.isOver(nanoTime.getAsLong()) ? null : session.subscriptions;
    }
}
