package dev.mqttdq.mqtt;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A memory budget for messages. Each holder gets an equal share, up to a maximum. A holder can borrow memory for a
 * message that exceeds its share. These loans may add up to the size of the budget, on top of the shares. A message of
 * any size gets its loan if there is no other loan. Thread-safe.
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

    /** Returns the current share of each holder, in bytes. */
    public long bytes() {
        return Math.max(MIN_BYTES, Math.min(maxBytes, all / Math.max(1, holders.get())));
    }

    /**
     * Borrows memory until {@link #repay} is called.
     *
     * @param granted if the loan has to wait, runs when it is granted, on the thread that repays another
     * @return whether the loan was granted at once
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

    /** Whether a loan is waiting for the repayment of another. */
    public synchronized boolean isContended() {
        return !asked.isEmpty();
    }
}
