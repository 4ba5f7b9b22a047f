package dev.mqttdq.mqtt.client;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets the bridges (<i>users</i>) that share a connection retry their suspected poison messages in first-come,
 * first-served order. They poll for the permission, so without this order the one that polls most often would get every
 * retry. Thread-safe; times are monotonic nanoseconds.
 */
public final class RetryTurns {

    /**
     * The first user loses its place after it has blocked others for this long. Users poll at least once a second, so
     * it has stopped, or it lacks a connection or a token of the {@link ConnectBudget}.
     */
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

    /**
     * The next user waits this long after a retry. The broker needs a round trip to close the connection on that
     * message, and a second retry before that would be wasted.
     */
    private static final long OUTCOME_NANOS = Duration.ofSeconds(1).toNanos();

    private final Set<Object> waiting = new LinkedHashSet<>();

    /** Since when a user that is ready has been waiting only for the first one; null if none has. */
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

    /** Records that the user is retrying its message now. */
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
