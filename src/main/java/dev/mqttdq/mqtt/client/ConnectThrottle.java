package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One back-off for all publishers and subscribers (<i>users</i>) of a remote. While a server has no connection and
 * refuses new ones, only one user at a time gets a permit to retry, so that the server sees no more attempts than from
 * a single client. Thread-safe.
 */
final class ConnectThrottle {

    /** The waiting users ask again at this interval, so they follow this soon after the first one connects. */
    private static final Duration POLL = Duration.ofMillis(250);

    /**
     * @param delay until the user should ask again
     * @param cause why the latest attempt of any user failed; null while another user is trying
     */
    record Wait(Duration delay, @Nullable RemoteException cause) {}

    private static final class Outage {
        final Set<Object> waiting = new LinkedHashSet<>();
        final Set<Object> released = new HashSet<>();
        RemoteException cause;
        boolean answered;
        int failures;
        int maxSockets;
        long lastFailure;

        /** The delay after the last failure; null until a user asks for it. */
        @Nullable
        Duration delay;

        /** Whether the next permit needs no delay. */
        boolean retryRequested;

        @Nullable
        Object trying;

        long permitEnds;

        Outage(RemoteException cause) {
            this.cause = cause;
        }
    }

    private final Map<ServerAddress, Integer> open = new HashMap<>();
    private final Map<ServerAddress, Outage> outages = new HashMap<>();

    synchronized void opened(ServerAddress server) {
        open.merge(server, 1, Integer::sum);
        outages.remove(server);
    }

    synchronized void closed(ServerAddress server) {
        open.computeIfPresent(server, (any, count) -> count == 1 ? null : count - 1);
    }

    synchronized boolean hasConnection(ServerAddress server) {
        return open.containsKey(server);
    }

    /** @param sockets the number of sockets that the attempt has opened; each counts as a failure */
    synchronized void failed(ServerAddress server, RemoteException cause, int sockets, long startedAt, long now) {
        if (open.containsKey(server)) {
            return;
        }
        Outage outage = outages.computeIfAbsent(server, any -> new Outage(cause));
        outage.cause = cause;
        if (cause.reason() == RemoteException.Reason.REASON_CODE && !outage.answered) {
            // The server is reachable again, and may refuse only this client ID. So each waiting user gets an attempt.
            outage.answered = true;
            outage.released.addAll(outage.waiting);
        }
        // Attempts that overlap in time count as one failure.
        if (outage.failures == 0 || startedAt - outage.lastFailure >= 0) {
            outage.failures += outage.failures == 0 ? 1 : sockets;
            outage.maxSockets = sockets;
            outage.lastFailure = now;
            outage.delay = null;
        } else if (sockets > outage.maxSockets) {
            outage.failures += sockets - outage.maxSockets;
            outage.maxSockets = sockets;
        }
    }

    /**
     * Returns null if the user may retry now. Either way, it has to {@link #leave} when its attempt ends or it stops.
     */
    synchronized @Nullable Wait requestPermit(Object user, ConnectionSettings attempt, BackOff backOff, long now) {
        Outage outage = outages.get(attempt.server());
        if (outage == null || outage.released.contains(user)) {
            leave(user);
            return null;
        }
        outage.waiting.add(user);
        long remaining = remainingDelay(attempt, backOff, now).toNanos();
        if (remaining > 0) {
            return new Wait(Duration.ofNanos(Math.min(remaining, POLL.toNanos())), outage.cause);
        }
        if (outage.trying != null && now - outage.permitEnds < 0) {
            return new Wait(POLL, null);
        }
        if (!outage.waiting.iterator().next().equals(user)) {
            return new Wait(POLL, outage.cause);
        }
        leave(user);
        outage.retryRequested = false;
        outage.trying = user;
        outage.permitEnds = now + attempt.broker().connectTimeout().toNanos();
        return null;
    }

    /** What is left of the delay before any user gets a permit; zero or less if there is none. */
    synchronized Duration remainingDelay(ConnectionSettings attempt, BackOff backOff, long now) {
        Outage outage = outages.get(attempt.server());
        if (outage == null || outage.retryRequested) {
            return Duration.ZERO;
        }
        if (outage.delay == null) {
            outage.delay = backOff.after(outage.failures);
        }
        return outage.delay.minusNanos(now - outage.lastFailure);
    }

    /** Gives the next permit for each server without a delay. */
    synchronized void requestRetry() {
        outages.values().forEach(outage -> outage.retryRequested = true);
    }

    synchronized void leave(Object user) {
        for (Outage outage : outages.values()) {
            outage.waiting.remove(user);
            outage.released.remove(user);
            if (user.equals(outage.trying)) {
                outage.trying = null;
            }
        }
    }
}
