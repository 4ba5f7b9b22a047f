package dev.mqttdq.mqtt;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets the users of a connection test suspected poison messages one at a time. A test has to see the connection survive without its
 * suspect, which never happens while another user tests a suspect of its own. The others keep sending their unsuspected messages, and
 * return as soon as the connection is open again. Thread-safe.
 */
public final class IsolationTurns {

    /** Long enough for a round of the search on a slow link. A user that has not asked for this long loses its place. */
    private static final long TURN = Duration.ofSeconds(30).toNanos();

    /** When each user last asked. The first has the turn. */
    private final Map<Object, Long> queue = new LinkedHashMap<>();

    private final List<Runnable> bystanders = new ArrayList<>();

    private long turnSince;
    private volatile int inflightAtClose;

    /** Whether it is this user's turn. Ask repeatedly until the round is over, then {@link #leave}. */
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

    public synchronized void leave(Object user, long now) {
        if (!queue.isEmpty() && holder().equals(user)) {
            turnSince = now;
        }
        queue.remove(user);
    }

    /** The connection has closed with this many messages of all users in flight. */
    public void closed(int inflight) {
        inflightAtClose = inflight;
    }

    public int inflightAtClose() {
        return inflightAtClose;
    }

    /** Runs a task once when another user has opened the connection again, so that this one need not wait for its back-off. */
    public synchronized void whenReopened(Runnable rejoin) {
        bystanders.add(rejoin);
    }

    public void reopened() {
        List<Runnable> waiting;
        synchronized (this) {
            waiting = List.copyOf(bystanders);
            bystanders.clear();
        }
        waiting.forEach(Runnable::run);
    }

    private Object holder() {
        return queue.keySet().iterator().next();
    }
}
