package dev.mqttdq.listener.publish;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the heap of all publishes between the sockets and storage. Confined to the listener's thread.
 *
 * <p>The memory is divided into <i>pools</i> for small packets, large packets and wills. Within a pool, messages with
 * the same destinations form a <i>lane</i>. A lane may hold no more memory than remains free in its pool, so a blocked
 * destination never uses up a pool. Within a lane, clients get equal shares and are served in order.
 *
 * <p>A large packet is charged as its bytes arrive. It gets more memory only while the whole remainder of the packet
 * would fit too. That is the banker's algorithm: at least one incomplete packet can always finish, so they cannot
 * deadlock.
 */
public final class PublishBudget {

    /** The estimated heap of the objects that accompany a message. */
    private static final int OVERHEAD_BYTES = 512;

    /** The limit for one client in a lane. A larger share would not make it faster. */
    private static final long MAX_SHARE_BYTES = 2L << 20;

    /**
     * An <i>upload</i> is a large packet that is still arriving. While its lane has other uploads, it must leave up to
     * this multiple of its size free, so that smaller packets can still be received.
     */
    private static final int UPLOAD_HEADROOM = 4;

    /** Larger wills have lanes of their own, so that they cannot keep ordinary devices from connecting. */
    private static final int ORDINARY_WILL_BYTES = 2_048;

    private record WillLane(List<Destination> route, boolean ordinary) {}

    private final int smallPacketBytes;
    private final Pool small;
    private final Pool large;
    private final Pool wills;
    private long freeReadAheadBytes;

    /** @param totalBytes the limit for publishes; wills get as much again, and {@link ReadAhead} half */
    public PublishBudget(long totalBytes, int smallPacketBytes) {
        this.smallPacketBytes = smallPacketBytes;
        small = new Pool(totalBytes / 3, false);
        large = new Pool(totalBytes - totalBytes / 3, true);
        wills = new Pool(totalBytes, false);
        freeReadAheadBytes = totalBytes / 2;
    }

    /**
     * Opens a reservation that holds nothing until {@link Reservation#acquire}. The caller must release it.
     *
     * @param client identifies the client over all its connections
     * @param decodingBytes the most that the decoded message can take beyond its packet
     * @param onGranted runs when a request that had to wait is granted; must not call the budget
     */
    public Reservation open(
            Object client, List<Destination> route, int packetBytes, int decodingBytes, Runnable onGranted) {
        Pool pool = packetBytes <= smallPacketBytes && decodingBytes <= smallPacketBytes ? small : large;
        return new Reservation(
                pool.lane(route).share(client), route, packetBytes, decodingBytes + OVERHEAD_BYTES, onGranted);
    }

    public boolean hasRoomForWill(List<Destination> route, int bytes) {
        Lane lane = wills.lanes.get(new WillLane(route, bytes <= ORDINARY_WILL_BYTES));
        return lane == null || lane.fitsWhole(bytes);
    }

    /** Charges a will from its CONNECT until it is stored. Check {@link #hasRoomForWill} first. */
    public Reservation reserveWill(List<Destination> route, int bytes) {
        Lane lane = wills.lane(new WillLane(route, bytes <= ORDINARY_WILL_BYTES));
        Reservation reservation = new Reservation(lane.share(this), route, bytes, 0, () -> {});
        reservation.hold(bytes);
        return reservation;
    }

    /** Adds to the buffers of all {@link ReadAhead}s, or frees some. Returns whether there is room for more. */
    boolean chargeReadAhead(long bytes) {
        freeReadAheadBytes -= bytes;
        return freeReadAheadBytes > 0;
    }

    public long usedBytes() {
        return small.usedBytes + large.usedBytes + wills.usedBytes;
    }

    private static final class Pool {

        final long limitBytes;
        final boolean incremental;
        final Map<Object, Lane> lanes = new LinkedHashMap<>();
        long usedBytes;

        Pool(long limitBytes, boolean incremental) {
            this.limitBytes = limitBytes;
            this.incremental = incremental;
        }

        Lane lane(Object key) {
            return lanes.computeIfAbsent(key, any -> new Lane(this, key));
        }

        void grantWaiting() {
            lanes.values().forEach(Lane::grantWaiting);
        }
    }

    private static final class Lane {

        final Pool pool;
        final Object key;
        final Map<Object, Share> shares = new HashMap<>();
        final Set<Reservation> waiting = new LinkedHashSet<>();
        long usedBytes;

        /** The part of {@link #usedBytes} that is fully received and only waits for the destinations. */
        long decodedBytes;

        Lane(Pool pool, Object key) {
            this.pool = pool;
            this.key = key;
        }

        Share share(Object client) {
            return shares.computeIfAbsent(client, any -> new Share(this, client));
        }

        /**
         * Whether a request fits into the lane at once. An empty lane always accepts one message, even if that exceeds
         * the pool's limit. The excess is bounded, because the configuration bounds the number of lanes.
         */
        boolean fitsWhole(long bytes) {
            return usedBytes == 0 || usedBytes + bytes <= pool.limitBytes - pool.usedBytes;
        }

        boolean fits(Reservation request) {
            return pool.incremental ? fitsUpload(request, decodedBytes) : fitsWhole(request.claimBytes);
        }

        /**
         * Whether the whole upload would fit into the pool, with headroom to spare.
         *
         * @param unstoredBytes how much of {@link #decodedBytes} to count; pass 0 to ask whether the upload would fit
         *     once the lane's complete messages are stored
         */
        private boolean fitsUpload(Reservation upload, long unstoredBytes) {
            long others = pool.usedBytes - upload.heldBytes - decodedBytes + unstoredBytes;
            long otherUploads = usedBytes - decodedBytes - upload.heldBytes;
            long headroom = unstoredBytes + Math.min(otherUploads, UPLOAD_HEADROOM * upload.claimBytes);
            return others == 0 || others + upload.claimBytes + headroom <= pool.limitBytes;
        }

        /**
         * Grants the waiting requests in order. A request that will fit once earlier messages are stored blocks those
         * behind it. A request that has to wait for other uploads to finish is skipped, so later ones may overtake it.
         */
        void grantWaiting() {
            if (waiting.isEmpty()) {
                return;
            }
            for (Iterator<Reservation> requests = waiting.iterator(); requests.hasNext(); ) {
                Reservation request = requests.next();
                if (fits(request)) {
                    requests.remove();
                    request.hold(request.wantedBytes);
                    request.onGranted.run();
                } else if (!pool.incremental || fitsUpload(request, 0)) {
                    return;
                }
            }
        }
    }

    /** One client's part of a lane. */
    private static final class Share {

        final Lane lane;
        final Object client;
        int reservations;
        long usedBytes;

        /** The request that waits until the client's earlier messages free enough of this share. */
        @Nullable
        Reservation deferred;

        Share(Lane lane, Object client) {
            this.lane = lane;
            this.client = client;
        }

        boolean fits(long bytes) {
            return usedBytes == 0 || usedBytes + bytes <= limitBytes();
        }

        long limitBytes() {
            return Math.min(MAX_SHARE_BYTES, lane.pool.limitBytes / 2 / lane.shares.size());
        }

        void queueDeferred() {
            if (deferred != null && fits(deferred.claimBytes)) {
                lane.waiting.add(deferred);
                deferred = null;
            }
        }
    }

    /** The memory of one message. */
    public static final class Reservation {

        private final Share share;
        private final Lane lane;
        private final List<Destination> route;
        private final int packetBytes;
        private final long claimBytes;
        private final Runnable onGranted;
        private long wantedBytes;
        private long heldBytes;
        private boolean decoded;

        private Reservation(Share share, List<Destination> route, int packetBytes, int extraBytes, Runnable onGranted) {
            this.share = share;
            this.route = route;
            this.packetBytes = packetBytes;
            this.onGranted = onGranted;
            lane = share.lane;
            claimBytes = (long) packetBytes + extraBytes;
            share.reservations++;
        }

        /** The destinations that it is charged to. */
        public List<Destination> route() {
            return route;
        }

        boolean isShareHalfFull() {
            return share.usedBytes > share.limitBytes() / 2;
        }

        boolean pausesItsClient() {
            return share.deferred != null;
        }

        boolean pausesOtherClients() {
            return !lane.waiting.isEmpty();
        }

        /**
         * Requests memory for the first {@code bytes} bytes of the packet. If the result is false, the request waits;
         * repeat the call when the reservation's {@code onGranted} callback has run.
         */
        public boolean acquire(int bytes) {
            wantedBytes = bytes < packetBytes ? bytes : claimBytes;
            if (heldBytes >= wantedBytes) {
                return true;
            }
            if (heldBytes == 0 && !share.fits(claimBytes) && !lane.waiting.contains(this)) {
                share.deferred = this;
                return false;
            }
            share.deferred = null;
            if (lane.waiting.isEmpty() && lane.fits(this)) {
                hold(wantedBytes);
            } else {
                lane.waiting.add(this);
                lane.grantWaiting();
            }
            return heldBytes >= wantedBytes;
        }

        /** Replaces the estimate by the size of the decoded message. Call it once. */
        void decoded(long weight) {
            long estimate = heldBytes;
            hold(Math.min(estimate, weight + OVERHEAD_BYTES));
            decoded = true;
            lane.decodedBytes += heldBytes;
            if (heldBytes < estimate) {
                lane.pool.grantWaiting();
            }
        }

        private void hold(long bytes) {
            long more = bytes - heldBytes;
            heldBytes = bytes;
            share.usedBytes += more;
            lane.usedBytes += more;
            lane.pool.usedBytes += more;
        }

        /** Releases the reservation, or withdraws it if it is still waiting. Call it once. */
        public void release() {
            if (decoded) {
                lane.decodedBytes -= heldBytes;
            } else if (equals(share.deferred)) {
                share.deferred = null;
            } else {
                lane.waiting.remove(this);
            }
            hold(0);
            if (--share.reservations == 0) {
                lane.shares.remove(share.client);
            }
            if (lane.shares.isEmpty()) {
                lane.pool.lanes.remove(lane.key);
            }
            share.queueDeferred();
            lane.pool.grantWaiting();
        }
    }
}
