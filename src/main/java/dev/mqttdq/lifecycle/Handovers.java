package dev.mqttdq.lifecycle;

import dev.mqttdq.store.LogId;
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

    void update(Collection<M> units) {
        if (ownership.isShared()) {
            units.stream()
                    .filter(ManagedUnit::isWanted)
                    .forEach(unit -> ownership.place(unit.directory(), unit.needsPinning()));
        }
        List<M> changed = units.stream()
                .filter(unit -> !unit.holds(ownership.lease(unit.directory())) || isMisplaced(unit))
                .toList();
        List<M> leaving = changed.stream().filter(ManagedUnit::isStarted).toList();
        runner.inParallel(leaving.stream().filter(ManagedUnit::isOwned).toList(), ManagedUnit::quiesce);
        leaving.forEach(ManagedUnit::keepFigures);
        runner.stop(leaving);
        changed.forEach(unit -> unit.assign(null));
        if (ownership.isShared()) {
            // Also without a lease: metrics report a unit that has no owner, and must not show a reset.
            units.stream()
                    .filter(unit -> unit.runsElsewhere() && !hasLatestFigures(unit))
                    .forEach(ManagedUnit::restoreCounters);
        }
        changed.stream().filter(unit -> !runner.isStopping(unit.directory())).forEach(this::assign);
    }

    /** While no successor is known, as during an outage of the engine, only the last owner knows the backlog. */
    private boolean hasLatestFigures(M unit) {
        LogId log = unit.directory();
        return unit.ranHereLast()
                && ownership.lease(log) == null
                && (ownership.owner(log) == null || ownership.isLocal(log));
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
