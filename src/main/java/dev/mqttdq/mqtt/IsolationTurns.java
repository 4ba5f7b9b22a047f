package dev.mqttdq.mqtt;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Lets the users of a connection search for poison messages one at a time. A search has to see the connection survive without its
 * suspect, which never happens while another user tests a suspect of its own. Thread-safe.
 */
public final class IsolationTurns {

    /** Long enough for a round of the search on a slow link. A user that has not asked for this long loses its place. */
    private static final long TURN = Duration.ofSeconds(30).toNanos();

    /** When each user last asked. The first has the turn. */
    private final Map<Object, Long> queue = new LinkedHashMap<>();

    private long turnSince;

    /** Whether it is this user's turn. Ask repeatedly until the search is over, then {@link #leave}. */
    public synchronized boolean tryTake(Object user, long now) {
        if (queue.isEmpty()) {
            turnSince = now;
        }
        queue.put(user, now);
        if (now - turnSince >= TURN) {
            Object last = holder();
            queue.put(last, queue.remove(last));
            queue.values().removeIf(asked -> now - asked >= TURN);
            turnSince = now;
        }
        return holder().equals(user);
    }

    public synchronized void leave(Object user) {
        queue.remove(user);
    }

    private Object holder() {
        return queue.keySet().iterator().next();
    }
}
