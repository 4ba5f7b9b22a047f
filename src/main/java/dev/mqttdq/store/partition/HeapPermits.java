package dev.mqttdq.store.partition;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Limits how many partitions handle a possibly large record at once. Thread-safe.
 *
 * <p>A permit is held during I/O, which can hang, and that must not block other volumes or bridges. So the limit is
 * exceeded in two cases: each volume can always have one permit, and a bridge gets one if all permits of its volume are
 * held by stalled calls of other bridges. A volume never has more than twice the limit.
 */
final class HeapPermits {

    static final Duration STALLED_AFTER = Duration.ofSeconds(1);

    private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final int limit;
    private final LongSupplier nanoTime;
    private final List<Permit> held = new ArrayList<>();

    /** The waiting permits in the order of arrival; at most one per store thread. */
    private final List<Permit> waiting = new ArrayList<>();

    static final class Permit {
        private final String volume;
        private final String bridge;
        private final Thread thread = Thread.currentThread();
        private long grantedAt;
        private volatile boolean granted;

        private Permit(String volume, String bridge) {
            this.volume = volume;
            this.bridge = bridge;
        }
    }

    HeapPermits(int limit, LongSupplier nanoTime) {
        this.limit = limit;
        this.nanoTime = nanoTime;
    }

    /** Blocks until a permit is available. */
    Permit acquire(String volume, String bridge) {
        Permit permit = new Permit(volume, bridge);
        enqueue(permit);
        while (!permit.granted) {
            LockSupport.parkNanos(this, RECHECK_NANOS);
            if (!permit.granted) {
                // A stalled holder never calls release(), so the waiting threads must check for a stall themselves.
                grant();
            }
        }
        return permit;
    }

    synchronized void release(Permit permit) {
        held.remove(permit);
        grant();
    }

    private synchronized void enqueue(Permit permit) {
        waiting.add(permit);
        grant();
    }

    private synchronized void grant() {
        if (waiting.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        for (Iterator<Permit> candidates = waiting.iterator(); candidates.hasNext(); ) {
            Permit permit = candidates.next();
            if (held.size() < limit || mayExceedLimit(permit, now)) {
                candidates.remove();
                held.add(permit);
                permit.grantedAt = now;
                permit.granted = true;
                if (!permit.thread.equals(Thread.currentThread())) {
                    LockSupport.unpark(permit.thread);
                }
            }
        }
    }

    private boolean mayExceedLimit(Permit permit, long now) {
        int onVolume = 0;
        for (Permit holder : held) {
            if (holder.volume.equals(permit.volume)) {
                if (holder.bridge.equals(permit.bridge) || now - holder.grantedAt < STALLED_AFTER.toNanos()) {
                    return false;
                }
                onVolume++;
            }
        }
        return onVolume < 2 * limit;
    }
}
