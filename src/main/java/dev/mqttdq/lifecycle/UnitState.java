package dev.mqttdq.lifecycle;

import dev.mqttdq.store.LogId;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;

/** The pause flag and the counters of a bridge or queue. Thread-safe. */
public interface UnitState {

    static UnitState of(Catalog catalog, LogId unit, QueueCounters counters) {
        return catalog.isShared() ? new SharedUnitState(catalog, unit, counters) : new LocalUnitState();
    }

    boolean isPaused();

    /** @throws StorageException if a shared catalog is unavailable */
    void pause(boolean pause);

    /** The unit continues one that this instance has just removed from its configuration. */
    void renamedFrom(UnitState former);

    /** Saves the counters for the next owner. */
    void saveCounters();

    /** Continues from the counters of the last owner. No partition may be open. */
    void restoreCounters();
}
