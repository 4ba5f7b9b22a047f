package dev.mqttdq.mqtt.client;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The first-come, first-served order of users that poll for the permission to retry. Without it, the user that polls
 * most often would get every retry. Thread-safe; times are monotonic nanoseconds.
 */
public final class RetryTurns {

    /** Users poll at least once a second. One that takes longer has stopped, or lacks a connection or a token. */
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

    /** A retry needs a round trip to close its connection. Until then, the next user would waste its turn there. */
    private static final long OUTCOME_NANOS = Duration.ofSeconds(1).toNanos();

    private final Set<Object> waiting = new LinkedHashSet<>();

    /** Null unless a user is ready, and waits only for the first one. */
    private @Nullable Long blockedSinceNanos;

    private @Nullable Object lastUser;
    private long lastRetryNanos;

    /** A user that is already waiting keeps its place. */
    public synchronized void join(Object user) {
        waiting.add(user);
    }

    public synchronized void leave(Object user) {
        if (isFirst(user)) {
            blockedSinceNanos = null;
        }
        waiting.remove(user);
    }

    /** The user retries now, on a connection that the others share. */
    public synchronized void use(Object user, long now) {
        leave(user);
        lastUser = user;
        lastRetryNanos = now;
    }

    public synchronized boolean contains(Object user) {
        return waiting.contains(user);
    }

    /** Whether a user that is ready may retry now. The first user loses its place if it blocks others for too long. */
    public synchronized boolean hasTurn(Object user, long now) {
        join(user);
        if (lastUser != null && !lastUser.equals(user) && now - lastRetryNanos < OUTCOME_NANOS) {
            return false;
        }
        if (!isFirst(user) && blockedSinceNanos != null && now - blockedSinceNanos >= TIMEOUT_NANOS) {
            leave(waiting.iterator().next());
        }
        if (!isFirst(user) && blockedSinceNanos == null) {
            blockedSinceNanos = now;
        }
        return isFirst(user);
    }

    private boolean isFirst(Object user) {
        return !waiting.isEmpty() && waiting.iterator().next().equals(user);
    }
}
