package dev.mqttdq.lifecycle;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.Ownership;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the units whose lease has changed, and gives them their new one. A handover never unsubscribes or purges.
 * Belongs to the manager's thread.
 */
final class Handovers<M extends ManagedUnit<?, ?>> {
    private static final Logger log = LoggerFactory.getLogger(Handovers.class);

    private final Ownership ownership;
    private final UnitRunner<M> runner;

    Handovers(Ownership ownership, UnitRunner<M> runner) {
        this.ownership = ownership;
        this.runner = runner;
    }

    /** Stops the units whose lease has changed, and returns them without one. */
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
