package dev.mqttdq.store.kafka;

import dev.mqttdq.loop.Lease;
import java.util.Collection;
import java.util.HashSet;
import java.util.Objects;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Replaces a producer's set of unacknowledged batches. It delays the network thread after that has found the set empty,
 * as a busy machine can. The client has no hook for this moment, hence the reflection.
 */
@SuppressWarnings("serial")
final class StaleBatches extends HashSet<Object> {
    private static final long DELAY_MS = 100;

    private int staleChecks;

    static StaleBatches installIn(Lease slotWriter) {
        Object batches = field(field(field(slotWriter, "producer"), "accumulator"), "incomplete");
        Collection<?> original = (Collection<?>) field(batches, "incomplete");
        StaleBatches stale = new StaleBatches();
        synchronized (original) {
            stale.addAll(original);
            ReflectionTestUtils.setField(batches, "incomplete", stale);
        }
        return stale;
    }

    private static Object field(Object target, String name) {
        return Objects.requireNonNull(ReflectionTestUtils.getField(target, name), name);
    }

    /** How often a batch was added between the check and its use. */
    synchronized int staleChecks() {
        return staleChecks;
    }

    @Override
    @SuppressWarnings("WaitNotInLoop")
    public synchronized boolean isEmpty() {
        if (!super.isEmpty()) {
            return false;
        }
        try {
            // Unlike a sleep, this releases the lock that a send needs.
            wait(DELAY_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!super.isEmpty()) {
            staleChecks++;
        }
        return true;
    }
}
