package dev.mqttdq.listener.publish;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of all publishes between the sockets and storage. A client may always queue for room for one
 * message, and gets more only within an equal share. Large packets have their own part, because they reserve it for as
 * long as their transfer takes. Confined to the listener's thread.
 */
public final class PublishBudget {

    /** The objects that accompany a message. */
    private static final int OVERHEAD_BYTES = 512;

    /** More would not make one client faster. */
    private static final long MAX_SHARE_BYTES = 2L << 20;

    private final int smallPacketBytes;
    private final Pool small;
    private final Pool large;

    public PublishBudget(long totalBytes, int smallPacketBytes) {
        this.smallPacketBytes = smallPacketBytes;
        small = new Pool(totalBytes / 3);
        large = new Pool(totalBytes - totalBytes / 3);
    }

    /** @param onRoom runs when a refused reservation may succeed */
    public Account newAccount(Runnable onRoom) {
        return new Account(onRoom);
    }

    public long usedBytes() {
        return small.usedBytes + large.usedBytes;
    }

    private static final class Pool {

        final long limitBytes;

        /** The shares that hold nothing and wait, longest first. */
        final Set<Share> waiting = new LinkedHashSet<>();

        long usedBytes;
        int holders;

        Pool(long limitBytes) {
            this.limitBytes = limitBytes;
        }

        boolean fits(long bytes) {
            return usedBytes == 0 || usedBytes + bytes <= limitBytes;
        }

        boolean isTurnOf(Share share) {
            return waiting.isEmpty() || waiting.iterator().next() == share;
        }

        void wakeNext() {
            Share next = waiting.isEmpty() ? null : waiting.iterator().next();
            if (next != null && fits(next.wantedBytes)) {
                next.wake();
            }
        }
    }

    private static final class Share {

        final Pool pool;
        final Runnable onRoom;
        long heldBytes;

        /** 0 unless a reservation was refused since the last wake-up. */
        long wantedBytes;

        Share(Pool pool, Runnable onRoom) {
            this.pool = pool;
            this.onRoom = onRoom;
        }

        @Nullable
        Reservation reserve(long bytes) {
            // Half of the pool is left for first messages, so that a stuck bridge does not block the others.
            boolean withinShare = heldBytes == 0
                    || heldBytes + bytes <= Math.min(MAX_SHARE_BYTES, pool.limitBytes / 2 / pool.holders)
                            && pool.usedBytes < pool.limitBytes / 2;
            if (withinShare && pool.isTurnOf(this) && pool.fits(bytes)) {
                Reservation reservation = new Reservation(this, bytes);
                stopWaiting();
                return reservation;
            }
            wantedBytes = bytes;
            if (heldBytes == 0) {
                pool.waiting.add(this);
            } else {
                stopWaiting();
            }
            return null;
        }

        void stopWaiting() {
            if (pool.waiting.remove(this)) {
                pool.wakeNext();
            }
        }

        void add(long bytes) {
            pool.holders += Long.signum(heldBytes + bytes) - Long.signum(heldBytes);
            heldBytes += bytes;
            pool.usedBytes += bytes;
        }

        void wake() {
            if (wantedBytes > 0) {
                wantedBytes = 0;
                onRoom.run();
            }
        }
    }

    /** The memory of one client, over all its connections. */
    public final class Account {

        private final Share ofSmall;
        private final Share ofLarge;

        private Account(Runnable onRoom) {
            ofSmall = new Share(small, onRoom);
            ofLarge = new Share(large, onRoom);
        }

        /** Null if there is no room. The caller must then retry when notified, or {@link #stopWaiting}. */
        public @Nullable Reservation reserve(int packetBytes) {
            return (packetBytes > smallPacketBytes ? ofLarge : ofSmall).reserve((long) packetBytes + OVERHEAD_BYTES);
        }

        /** A will is in memory already and cannot wait, so it may overdraw the budget. Null beyond that. */
        public @Nullable Reservation reserveForWill() {
            return small.usedBytes < 2 * small.limitBytes ? new Reservation(ofSmall, OVERHEAD_BYTES) : null;
        }

        public void stopWaiting() {
            ofSmall.stopWaiting();
            ofLarge.stopWaiting();
        }
    }

    /** The memory of one message. */
    public static final class Reservation {

        private final Share share;
        private long bytes;

        private Reservation(Share share, long bytes) {
            this.share = share;
            growTo(bytes);
        }

        /** Decoded, a message with many properties is larger than its packet. */
        void growTo(long actualBytes) {
            if (actualBytes > bytes) {
                share.add(actualBytes - bytes);
                bytes = actualBytes;
            }
        }

        public void release() {
            share.add(-bytes);
            bytes = 0;
            share.pool.wakeNext();
            share.wake();
        }
    }
}
