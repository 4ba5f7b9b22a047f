package dev.mqttdq.mqtt;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * How many bytes have come in and are not yet stored: what a bridge holds in memory outside the disk. One for all
 * connections of a bridge's session, so that a new connection does not begin with an empty account. While it is full, nothing
 * is read from the broker, and TCP slows that down: this bounds memory at every QoS, also with brokers that ignore our
 * Receive Maximum. Thread-safe.
 */
public final class ReceiveBudget {

    private final LongSupplier limit;
    private final AtomicLong held = new AtomicLong();
    private volatile boolean full;
    private volatile Runnable reader = () -> {};
    private volatile boolean shut;

    /** @param limit bytes from which on nothing more is read from the broker, as of now */
    public ReceiveBudget(LongSupplier limit) {
        this.limit = limit;
    }

    public void take(long bytes) {
        held.addAndGet(bytes);
    }

    /** Takes off a message that is stored or given up. */
    public void release(long bytes) {
        if (held.addAndGet(-bytes) < limit.getAsLong() && full) {
            full = false;
            reader.run();
        }
    }

    /** From now on nothing more is read from the broker, for good. */
    public void shut() {
        shut = true;
        reader.run();
    }

    public long held() {
        return held.get();
    }

    /** Whether nothing is to be read until there is room again. */
    boolean isFull() {
        if (held.get() < limit.getAsLong()) {
            return false;
        }
        full = true;
        // What was released just before is told to nobody.
        return held.get() >= limit.getAsLong();
    }

    boolean isShut() {
        return shut;
    }

    /** Notifies the current connection, instead of the previous one, when there is room again or the budget is shut. */
    void setListener(Runnable reader) {
        this.reader = reader;
    }

    /** For connections that hold no messages. */
    public static ReceiveBudget unlimited() {
        return new ReceiveBudget(() -> Long.MAX_VALUE);
    }
}
