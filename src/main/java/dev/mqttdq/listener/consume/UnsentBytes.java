package dev.mqttdq.listener.consume;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits the bytes buffered for the sockets of all clients together. Each client may always buffer one small message,
 * so a few slow clients with large messages do not block the others. Blocked callers are notified when capacity is free
 * again. Thread-safe; callbacks run without the lock.
 */
public final class UnsentBytes {

    /** The size of the message that each client may always buffer. */
    static final int SMALL = 16 * 1024;

    private final long limit;
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private long used;

    public UnsentBytes(long limit) {
        this.limit = limit;
    }

    /**
     * Reserves bytes. A message larger than the whole limit is admitted if nothing else is buffered.
     *
     * @param only whether nothing else is buffered for this client
     * @param onCapacity called once, from any thread, if there is no capacity now; the same object is registered only
     *     once
     */
    synchronized boolean take(int bytes, boolean only, Runnable onCapacity) {
        boolean always = only && bytes <= SMALL;
        if (used > 0 && used + bytes > limit && !always) {
            waiting.add(onCapacity);
            return false;
        }
        used += bytes;
        return true;
    }

    /** Releases reserved bytes. */
    void release(int bytes) {
        List<Runnable> woken;
        synchronized (this) {
            used -= bytes;
            // Wait until half is free; otherwise every sent message would wake all waiters.
            if (waiting.isEmpty() || used > limit / 2) {
                return;
            }
            woken = List.copyOf(waiting);
            waiting.clear();
        }
        woken.forEach(Runnable::run);
    }
}
