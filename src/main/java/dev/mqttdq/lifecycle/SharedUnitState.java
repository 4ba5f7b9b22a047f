package dev.mqttdq.lifecycle;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Kept in a shared catalog, so that it continues at the next owner. */
final class SharedUnitState implements UnitState {
    private static final Logger log = LoggerFactory.getLogger(SharedUnitState.class);
    private static final String PUBLISHED = "published";
    private static final String SET_ASIDE = "set_aside";

    private final Catalog catalog;
    private final QueueCounters counters;
    private final String pausedKey;
    private final String countersKey;
    private long savedSettlements;

    SharedUnitState(Catalog catalog, LogId unit, QueueCounters counters) {
        this.catalog = catalog;
        this.counters = counters;
        pausedKey = unit + "/paused";
        countersKey = unit + "/counters.json";
    }

    @Override
    public boolean isPaused() {
        return catalog.read(pausedKey).isPresent();
    }

    @Override
    public void pause(boolean pause) {
        if (pause) {
            catalog.write(pausedKey, new byte[0], Catalog.Durability.DURABLE);
        } else {
            catalog.delete(pausedKey);
        }
    }

    /** The flag stays under the former name until the owner has taken over its queue. */
    @Override
    public void renamedFrom(UnitState former) {}

    @Override
    public synchronized void saveCounters() {
        long settlements = counters.dequeue();
        if (settlements != savedSettlements) {
            ObjectNode counts = JsonMapper.shared().createObjectNode().put(PUBLISHED, counters.publish());
            if (counters.setAside() > 0) {
                counts.put(SET_ASIDE, counters.setAside());
            }
            Stream.of(DropReason.values())
                    .filter(reason -> counters.drop(reason) > 0)
                    .forEach(reason -> counts.put(reason.label(), counters.drop(reason)));
            try {
                catalog.write(
                        countersKey, JsonMapper.shared().writeValueAsBytes(counts), Catalog.Durability.BEST_EFFORT);
                savedSettlements = settlements;
            } catch (StorageException e) {
                // Counters must not prevent a handover.
                log.warn(
                        "Cannot save {}: {}; the counters may be too low after a takeover",
                        countersKey,
                        e.getMessage());
            }
        }
    }

    @Override
    public synchronized void restoreCounters() {
        JsonNode counts = JsonMapper.shared().readTree(catalog.read(countersKey).orElse(new byte[0]));
        counters.restart(
                counts.path(PUBLISHED).asLong(0),
                counts.path(SET_ASIDE).asLong(0),
                reason -> counts.path(reason.label()).asLong(0));
        savedSettlements = counters.dequeue();
    }
}
