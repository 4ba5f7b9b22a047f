package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.SerialLoop;
import java.util.Collection;
import java.util.function.Supplier;

/**
 * Where the units of a {@link LifecycleManager} run: always on this instance ({@link LocalPlacement}), or on whichever
 * instance holds their lease ({@link LeasedPlacement}). The methods that change something run on the manager's thread.
 */
interface Placement<M extends ManagedUnit<?, ?>> {

    /** A unit is about to become known. */
    void added(M unit);

    /** @param all a live view of the units */
    void start(SerialLoop loop, Collection<M> all);

    /** A configuration was applied. The digest covers the settings on which instances must agree. */
    void applied(Supplier<String> digest);

    /**
     * Stops the units that have moved away, and lets those start that have moved here. Returns false if the state of
     * other instances is unreadable, so that nothing may be removed.
     */
    boolean update(Collection<M> units);

    /** Retries a failed write of the broker sessions. Returns false if it has to be called again. */
    boolean saveSessions();

    /** Whether other instances can change what must run here, so that reconciling never ends. */
    boolean needsPolling();

    /** Whether messages are stored on this instance, so that it must be drained before it is removed. */
    boolean holdsData();
}
