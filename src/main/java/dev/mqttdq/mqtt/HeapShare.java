package dev.mqttdq.mqtt;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A memory budget for messages, divided equally among its holders, up to a useful maximum for each. Room for a message
 * that exceeds a share is lent: in total up to the budget once more, or one message of any size. Thread-safe.
 */
public final class HeapShare {

    /** The minimum share: a few ordinary messages. */
    private static final long MIN_BYTES = 64 << 10;

    private final long all;
    private final long maxBytes;
    private final AtomicInteger holders = new AtomicInteger();
    private long lent;
    private final Deque<Loan> asked = new ArrayDeque<>();

    private record Loan(long bytes, Runnable granted) {}

    /**
     * @param all the budget, in bytes
     * @param maxBytes the maximum share
     */
    public HeapShare(long all, long maxBytes) {
        this.all = all;
        this.maxBytes = maxBytes;
    }

    /** Adds a holder, until {@link #leave}. */
    public void join() {
        holders.incrementAndGet();
    }

    public void leave() {
        holders.decrementAndGet();
    }

    /** How many bytes each may hold now. */
    public long bytes() {
        return Math.max(MIN_BYTES, Math.min(maxBytes, all / Math.max(1, holders.get())));
    }

    /**
     * Lends room until {@link #repay}.
     *
     * @param granted if there is no room now, runs once there is, on the thread that repays
     * @return whether there was room
     */
    public synchronized boolean borrow(long bytes, Runnable granted) {
        if (asked.isEmpty() && isRoomFor(bytes)) {
            lent += bytes;
            return true;
        }
        asked.add(new Loan(bytes, granted));
        return false;
    }

    public synchronized void repay(long bytes) {
        lent -= bytes;
        while (!asked.isEmpty() && isRoomFor(asked.element().bytes())) {
            Loan next = asked.remove();
            lent += next.bytes();
            next.granted().run();
        }
    }

    private boolean isRoomFor(long bytes) {
        return lent == 0 || lent + bytes <= all;
    }

    /** Whether a request for room is waiting for a repayment. */
    public synchronized boolean isContended() {
        return !asked.isEmpty();
    }
}
