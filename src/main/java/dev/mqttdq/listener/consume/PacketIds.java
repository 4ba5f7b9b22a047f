package dev.mqttdq.listener.consume;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.util.BitSet;
import java.util.Collection;
import java.util.Properties;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the packet IDs of the deliveries to one client, over all its connections. Clients acknowledge a job on
 * whichever connection is open when it is done, even after a clean start or our restart. Such a PUBACK must not match
 * another message. So an ID that was in flight at a disconnect is <i>retired</i>, which means that it is not used for
 * further messages, and each run of the service has its own range of IDs. Thread-safe.
 */
public final class PacketIds {

    static final int RANGES = 16;
    public static final int RANGE_SIZE = DeliveryWindow.LARGEST / RANGES;

    private static final Logger log = LoggerFactory.getLogger(PacketIds.class);
    private static final String KEY = "listener.properties";
    private static final String RANGE = "packet_id_range";
    private static final int VERSION = 1;
    private static final int MIN_RETIRED = 1_000;

    /** The shared value of every empty set, so that an idle device allocates no set. It is never modified. */
    private static final BitSet NONE = new BitSet(0);

    private final int firstId;

    /** The retired IDs by position, which is the distance from {@link #firstId}. */
    private BitSet retired = NONE;

    /**
     * The previous set of retired IDs. When {@link #retired} is full, it replaces this set, so at least the last
     * {@link #MIN_RETIRED} IDs stay retired.
     */
    private BitSet retiredEarlier = NONE;

    /**
     * The IDs that are in flight on any connection that uses this object. They include those of a half-open connection,
     * which its client has abandoned but which has not been closed, and so has not retired its IDs.
     */
    private BitSet taken = NONE;

    private int position;

    /**
     * The number of IDs to choose from. It grows beyond the range only for a client with thousands of messages in
     * flight.
     */
    private int span = RANGE_SIZE;

    /** @param position where to start in the range; random, because instances of a cluster may have the same range */
    public PacketIds(int range, int position) {
        firstId = range * RANGE_SIZE + 1;
        this.position = position;
    }

    /**
     * Chooses the range for this run of the service, which is the one after that of the last run, and stores the
     * choice. Blocks.
     */
    public static int nextRange(Catalog catalog, RandomGenerator random) {
        // If no range is stored, choose one at random. Avoid range 0, which releases without ranges used.
        int range = 1 + random.nextInt(RANGES - 1);
        try {
            Properties stored = VersionedProperties.read(catalog, KEY, VERSION).properties();
            String last = stored.getProperty(RANGE, "");
            if (last.matches("\\d{1,2}")) {
                range = (Integer.parseInt(last) + 1) % RANGES;
            }
            stored.setProperty(RANGE, Integer.toString(range));
            new VersionedProperties(VERSION, stored).write(catalog, KEY);
        } catch (StorageException e) {
            // Continue without saving: otherwise consumers could not connect and free a full disk.
            log.warn(
                    "Listener: cannot store its range of packet IDs: {}; the next start may use the same",
                    e.getMessage());
        }
        return range;
    }

    /**
     * Returns the next free packet ID, or 0 if there is none. It prefers an ID that is in flight on no connection.
     * Clients without a client ID share this object and may use up the range together; the ID is then only free on the
     * calling connection.
     *
     * @param inFlight tests whether an ID is in flight on the connection that will use it
     */
    synchronized int next(IntPredicate inFlight) {
        int id = firstFree(candidate -> inFlight.test(candidate) || taken.get(positionOf(candidate)));
        while (id == 0) {
            id = firstFree(inFlight);
            if (id == 0 && !widen()) {
                break;
            }
        }
        return id;
    }

    private int firstFree(IntPredicate used) {
        for (int tried = 0; tried < span; tried++) {
            int candidate = position % span;
            position = candidate + 1;
            int id = (firstId - 1 + candidate) % DeliveryWindow.LARGEST + 1;
            if (!retired.get(candidate) && !retiredEarlier.get(candidate) && !used.test(id)) {
                return id;
            }
        }
        return 0;
    }

    private int positionOf(int id) {
        return Math.floorMod(id - firstId, DeliveryWindow.LARGEST);
    }

    synchronized void sent(int id) {
        taken = with(taken, id);
    }

    synchronized void acknowledged(int id) {
        if (taken.get(positionOf(id))) {
            taken.clear(positionOf(id));
        }
        if (taken.isEmpty()) {
            // A BitSet never shrinks, and would keep up to 512 bytes for each idle device.
            taken = NONE;
        }
    }

    private BitSet with(BitSet ids, int id) {
        BitSet result = ids.isEmpty() ? new BitSet(0) : ids;
        result.set(positionOf(id));
        return result;
    }

    private boolean widen() {
        position = span;
        span = Math.min(DeliveryWindow.LARGEST, span + RANGE_SIZE);
        return span > position;
    }

    /**
     * Retires the IDs that were in flight at a disconnect. They stay retired even after a PUBACK, because a message
     * that was sent twice is acknowledged twice.
     */
    synchronized void retire(Collection<Integer> ids) {
        if (retired.cardinality() >= MIN_RETIRED) {
            retiredEarlier = retired;
            retired = NONE;
        }
        // Retire at most a third of all IDs, so that some stay usable even if the client's window is very large.
        ids.stream().limit(DeliveryWindow.LARGEST / 3).forEach(id -> retired = with(retired, id));
        ids.forEach(this::acknowledged);
    }
}
