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

/**
 * Keeps the counters of a bridge or queue in a shared catalog, so that they continue at the next owner. With any other
 * catalog they stay in memory, and this class does nothing. Thread-safe.
 */
public final class StoredCounters {
    private static final Logger log = LoggerFactory.getLogger(StoredCounters.class);
    private static final String PUBLISHED = "published";

    private final Catalog catalog;
    private final QueueCounters counters;
    private final String countersKey;
    private long savedSettlements;

    public StoredCounters(Catalog catalog, LogId unit, QueueCounters counters) {
        this.catalog = catalog;
        this.counters = counters;
        countersKey = unit + "/counters.json";
    }

    /** Saves the counters for the next owner. */
    synchronized void save() {
        long settlements = counters.dequeue();
        if (catalog.isShared() && settlements != savedSettlements) {
            ObjectNode counts = JsonMapper.shared().createObjectNode().put(PUBLISHED, counters.publish());
            Stream.of(DropReason.values())
                    .filter(reason -> counters.drop(reason) > 0)
                    .forEach(reason -> counts.put(reason.label(), counters.drop(reason)));
            try {
                catalog.write(
                        countersKey, JsonMapper.shared().writeValueAsBytes(counts), Catalog.Durability.BEST_EFFORT);
                savedSettlements = settlements;
            } catch (StorageException e) {
                // Only log the failure, because unsaved counters must not prevent a handover.
                log.warn(
                        "Cannot save {}: {}; the counters may be too low after a takeover",
                        countersKey,
                        e.getMessage());
            }
        }
    }

    /** Continues from the counters of the last owner. No partition may be open. */
    synchronized void restore() {
        if (!catalog.isShared()) {
            return;
        }
        JsonNode counts = JsonMapper.shared().readTree(catalog.read(countersKey).orElse(new byte[0]));
        counters.restart(
                counts.path(PUBLISHED).asLong(0),
                reason -> counts.path(reason.label()).asLong(0));
        savedSettlements = counters.dequeue();
    }
}
