package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.Ownership;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs each bridge or message queue on the instance that holds its lease. All instances share the stored state. */
final class LeasedPlacement<M extends ManagedUnit<?, ?>> implements Placement<M> {

    private static final Duration COUNTER_INTERVAL = Duration.ofSeconds(1);

    private final String subject;
    private final Ownership ownership;
    private final Handovers<M> handovers;
    private final BooleanSupplier refresh;

    /**
     * Creates the placement for one manager.
     *
     * @param subject the name under which each instance announces a digest of its settings to the others
     * @param refresh applies what other instances have stored, and returns false if that is unreadable
     */
    LeasedPlacement(String subject, Ownership ownership, Handovers<M> handovers, BooleanSupplier refresh) {
        this.subject = subject;
        this.ownership = ownership;
        this.handovers = handovers;
        this.refresh = refresh;
    }

    @Override
    public void added(M unit) {
        unit.assign(null);
    }

    /** Saves the counters of running units periodically, so that the next owner can continue from them. */
    @Override
    public void start(SerialLoop loop, Collection<M> all) {
        loop.execute(() -> loop.repeatFromNow(
                COUNTER_INTERVAL,
                () -> all.stream().filter(ManagedUnit::isStarted).forEach(ManagedUnit::saveCounters)));
    }

    @Override
    public void applied(Supplier<String> digest) {
        ownership.announce(subject, digest.get());
    }

    @Override
    public boolean update(Collection<M> units) {
        boolean upToDate = refresh.getAsBoolean();
        units.stream()
                .filter(ManagedUnit::isWanted)
                .forEach(unit -> ownership.place(unit.directory(), unit.needsPinning()));
        List<M> released = handovers.release(units);
        // Load the stored counters also for units without a lease here. The metrics report a unit that has no owner,
        // and must not show its counters as reset.
        units.stream()
                .filter(unit -> unit.runsElsewhere() && !hasLatestFigures(unit))
                .forEach(ManagedUnit::restoreCounters);
        handovers.assign(released);
        return upToDate;
    }

    /**
     * Whether this instance's own counters of a stopped unit are newer than the stored ones. That is so if the unit ran
     * here last and no successor is known, as during an outage of the engine.
     */
    private boolean hasLatestFigures(M unit) {
        LogId log = unit.directory();
        boolean hasSuccessor = ownership.owner(log) != null && !ownership.isLocal(log);
        return unit.ranHereLast() && ownership.lease(log) == null && !hasSuccessor;
    }

    /** Never retries a failed write, because a late write could overwrite that of a new owner. */
    @Override
    public boolean saveSessions() {
        return true;
    }

    @Override
    public boolean needsPolling() {
        return true;
    }

    /**
     * Always false: the messages are in shared storage. A drain must not even end the broker sessions, because the next
     * owner needs them.
     */
    @Override
    public boolean holdsData() {
        return false;
    }
}
