package dev.mqttdq.store.index;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that the key and group indexes of a process share. Each index has a small <i>reserve</i>, up to which it may
 * grow even if the budget is used up, so that one large index does not stop all others. Thread-safe.
 */
public final class IndexBudget {

    /** Each partition's reserve is this fraction of the budget. */
    private static final int RESERVE_DIVISOR = 512;

    /** The budget may be exceeded by at most this many full reserves. */
    private static final int FULL_RESERVES = 128;

    private final AtomicLong freeBytes;
    private final long reserveBytes;
    private final long headroomBytes;

    public IndexBudget(long bytes) {
        freeBytes = new AtomicLong(bytes);
        reserveBytes = bytes / RESERVE_DIVISOR;
        headroomBytes = bytes / 4;
    }

    /** One index's use of the budget. Not thread-safe. */
    final class Account {

        private long usedBytes;

        /**
         * Whether the index may grow by this much. Nothing is reserved, so indexes that grow at the same moment can
         * exceed the budget by one entry each.
         */
        boolean hasRoom(long bytes) {
            long overdraft = usedBytes + bytes <= reserveBytes ? FULL_RESERVES * reserveBytes : 0;
            return bytes <= freeBytes.get() + overdraft;
        }

        boolean exceedsReserve() {
            return usedBytes > reserveBytes;
        }

        /** Whether all indexes together use over three quarters of the budget. */
        boolean isScarce() {
            return freeBytes.get() < headroomBytes;
        }

        void acquire(long bytes) {
            usedBytes += bytes;
            freeBytes.addAndGet(-bytes);
        }

        void release(long bytes) {
            acquire(-bytes);
        }

        void releaseAll() {
            release(usedBytes);
        }
    }
}
