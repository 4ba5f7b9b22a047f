package dev.mqttdq.mqtt;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the bytes that a bridge has received but not stored yet. All connections of its session share one budget, so
 * that a reconnect does not reset it. While it is full, nothing is read, and TCP applies backpressure. This bounds
 * memory at every QoS, even if the broker ignores our Receive Maximum. Thread-safe.
 */
public final class ReceiveBudget {

    private final LongSupplier limit;
    private final AtomicLong held = new AtomicLong();
    private volatile boolean full;
    private volatile Runnable reader = () -> {};
    private volatile boolean shut;

    /** @param limit the current number of bytes at which reading stops */
    public ReceiveBudget(LongSupplier limit) {
        this.limit = limit;
    }

    /** An empty budget with the same limit, for a second session. */
    public ReceiveBudget sibling() {
        return new ReceiveBudget(limit);
    }

    public void take(long bytes) {
        held.addAndGet(bytes);
    }

    /** Subtracts a message that is stored or dropped. */
    public void release(long bytes) {
        if (held.addAndGet(-bytes) < limit.getAsLong() && full) {
            full = false;
            reader.run();
        }
    }

    /** Stops reading permanently. */
    public void shut() {
        shut = true;
        reader.run();
    }

    public long held() {
        return held.get();
    }

    /** Whether reading must pause until there is room again. */
    public boolean isFull() {
        if (held.get() < limit.getAsLong()) {
            return false;
        }
        full = true;
        // A release just before the flag was set has not notified the listener, so check again.
        return held.get() >= limit.getAsLong();
    }

    public boolean isShut() {
        return shut;
    }

    /** Notifies the current connection, instead of the previous one, when there is room again or the budget is shut. */
    public void setListener(Runnable reader) {
        this.reader = reader;
    }

    /** Creates the budget of a connection that holds no messages. */
    public static ReceiveBudget unlimited() {
        return new ReceiveBudget(() -> Long.MAX_VALUE);
    }
}
