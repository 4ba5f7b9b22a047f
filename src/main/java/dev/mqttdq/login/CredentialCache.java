package dev.mqttdq.login;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a keyed hash of each user's verified password, so that the slow hash runs only once. An entry lasts while the
 * user has a connection, and for half an hour afterwards. Only authenticated users have an entry, one each.
 * Thread-safe.
 */
final class CredentialCache {

    static final Duration MEMORY = Duration.ofMinutes(30);

    /**
     * Expired entries are removed at most this often. A sweep visits all users, so one at each login would take
     * quadratic time when a whole fleet reconnects.
     */
    private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Map<String, Right> users = new HashMap<>();
    private long sweptAtNanos;

    CredentialCache(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        sweptAtNanos = nanoTime.getAsLong();
    }

    private static final class Right {

        private final String stored;
        private final String proof;
        private long lastUsed;
        private int connections;

        Right(String stored, String proof, int connections) {
            this.stored = stored;
            this.proof = proof;
            this.connections = connections;
        }
    }

    /**
     * Whether the password is correct; null on a cache miss.
     *
     * @param stored the configured password; if it has changed, the entry does not count
     * @param proof the keyed hash of the password that the client sent
     */
    synchronized @Nullable Boolean matches(String username, String stored, String proof) {
        Right right = users.get(username);
        return right == null || !right.stored.equals(stored) || isOver(right) ? null : right.proof.equals(proof);
    }

    synchronized void remember(String username, String stored, String proof) {
        if (nanoTime.getAsLong() - sweptAtNanos >= SWEEP_INTERVAL.toNanos()) {
            sweptAtNanos = nanoTime.getAsLong();
            users.values().removeIf(this::isOver);
        }
        Right old = users.get(username);
        Right right = old != null && old.proof.equals(proof)
                ? old
                : new Right(stored, proof, old == null ? 0 : old.connections);
        right.lastUsed = nanoTime.getAsLong();
        users.put(username, right);
    }

    private boolean isOver(Right right) {
        return right.connections == 0 && nanoTime.getAsLong() - right.lastUsed >= MEMORY.toNanos();
    }

    synchronized void connected(String username) {
        Right right = users.get(username);
        if (right != null) {
            right.connections++;
        }
    }

    synchronized void disconnected(String username) {
        Right right = users.get(username);
        if (right != null && right.connections > 0) {
            right.connections--;
            right.lastUsed = nanoTime.getAsLong();
        }
    }
}
