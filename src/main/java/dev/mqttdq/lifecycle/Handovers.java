package dev.mqttdq.lifecycle;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.Ownership;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves units, which are bridges or message queues, between instances: it stops each unit whose lease has changed, and
 * gives it the new lease. A handover never unsubscribes or deletes messages. Confined to the manager's thread.
 */
final class Handovers<M extends ManagedUnit<?, ?>> {
    private static final Logger log = LoggerFactory.getLogger(Handovers.class);

    private final Ownership ownership;
    private final UnitRunner<M> runner;

    Handovers(Ownership ownership, UnitRunner<M> runner) {
        this.ownership = ownership;
        this.runner = runner;
    }

    /**
     * Stops the units whose lease has changed or that must move to another instance, clears their leases, and returns
     * them.
     */
    List<M> release(Collection<M> units) {
        List<M> changed = units.stream()
                .filter(unit -> !unit.holds(ownership.lease(unit.directory())) || isMisplaced(unit))
                .toList();
        List<M> leaving = changed.stream().filter(ManagedUnit::isStarted).toList();
        runner.inParallel(leaving.stream().filter(ManagedUnit::isOwned).toList(), ManagedUnit::quiesce);
        leaving.forEach(ManagedUnit::keepFigures);
        runner.stop(leaving);
        changed.forEach(unit -> unit.assign(null));
        return changed;
    }

    /** Gives released units their new lease, once they have stopped. */
    void assign(List<M> released) {
        released.stream().filter(unit -> !runner.isStopping(unit.directory())).forEach(this::assign);
    }

    private boolean isMisplaced(M unit) {
        return !ownership.isPinned(unit.directory()) && ownership.isLocal(unit.directory()) && unit.needsPinning();
    }

    private void assign(M unit) {
        try {
            if (isMisplaced(unit)) {
                ownership.pin(unit.directory());
            }
            unit.assign(ownership.lease(unit.directory()));
        } catch (StorageException e) {
            log.warn(
                    "{}: cannot move to the instance that runs the other bridges of its remote: {}; retrying",
                    unit,
                    e.getMessage());
        }
    }
}
