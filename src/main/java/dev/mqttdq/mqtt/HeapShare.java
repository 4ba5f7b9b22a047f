package dev.mqttdq.mqtt;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A part of the heap that many hold messages in. Each may hold as much as the others leave it: with few of them as much as is of
 * use, with many the same part of the whole. For a message that is larger than that, room is lent: as much as the whole again for
 * all together, or one message of whatever size. Thread-safe.
 */
public final class HeapShare {

    /** Each holds at least so much: a few ordinary messages. */
    private static final long LEAST = 64 << 10;

    private final long all;
    private final long most;
    private final AtomicInteger holders = new AtomicInteger();
    private long lent;
    private final Deque<Loan> asked = new ArrayDeque<>();

    private record Loan(long bytes, Runnable granted) {}

    /**
     * @param all bytes for all together
     * @param most bytes that are of use to one
     */
    public HeapShare(long all, long most) {
        this.all = all;
        this.most = most;
    }

    /** One more begins to hold messages, until {@link #leave}. */
    public void join() {
        holders.incrementAndGet();
    }

    public void leave() {
        holders.decrementAndGet();
    }

    /** How many bytes each may hold now. */
    public long bytes() {
        return Math.max(LEAST, Math.min(most, all / Math.max(1, holders.get())));
    }

    /**
     * Lends room until {@link #repay}.
     *
     * @param granted run as soon as there is room, on the thread of whoever repays, where there is none now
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
