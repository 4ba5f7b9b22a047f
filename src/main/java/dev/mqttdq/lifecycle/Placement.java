package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.SerialLoop;
import java.util.Collection;
import java.util.function.Supplier;

/**
 * Where the units of a {@link LifecycleManager}, its bridges or message queues, run: always on this instance
 * ({@link LocalPlacement}), or on whichever instance holds their lease ({@link LeasedPlacement}). The methods that
 * change something run on the manager's thread.
 */
interface Placement<M extends ManagedUnit<?, ?>> {

    /** Called just before a unit is added to the manager. */
    void added(M unit);

    /**
     * Called once when the manager starts.
     *
     * @param all a live view of the units
     */
    void start(SerialLoop loop, Collection<M> all);

    /**
     * Called after a configuration was applied. The digest is a hash of the settings on which all instances must agree.
     */
    void applied(Supplier<String> digest);

    /**
     * Stops the units that have moved to another instance, and allows those that have moved here to start. Returns
     * false if the state of other instances is unreadable, so that nothing may be removed.
     */
    boolean update(Collection<M> units);

    /** Retries a failed write of the broker sessions. Returns false if it has to be called again. */
    boolean saveSessions();

    /**
     * Whether other instances can change what must run here, so that the manager has to keep reconciling at short
     * intervals.
     */
    boolean needsPolling();

    /** Whether messages are stored on this instance, so that it must be drained before it is removed. */
    boolean holdsData();
}
