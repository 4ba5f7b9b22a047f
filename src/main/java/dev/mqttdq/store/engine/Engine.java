package dev.mqttdq.store.engine;

import dev.mqttdq.store.LogId;
import dev.mqttdq.store.catalog.Catalog;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A storage engine. Queue semantics are implemented once, above these interfaces. Thread-safe. */
public interface Engine {

    LogStore logs();

    BridgeLogs bridgeLogs();

    /** The log of a message queue, by the queue's ID. */
    LogId queueLog(String queueId);

    LogId deadLetterLog(String queueId);

    /**
     * The log that buffers a queue's outcome records while its {@code outcome_queue} is at another instance, or
     * unavailable.
     */
    LogId outcomeLog(String queueId);

    Catalog catalog();

    /** The key of the document in the catalog that exists while this bridge is paused. */
    String bridgePauseKey(String bridge);

    String queuePauseKey(String queueId);

    Ownership ownership();

    /** Why this instance cannot use the engine now; null if it can. */
    default @Nullable String problem() {
        return null;
    }

    /** Conditions that need attention but do not stop the engine. */
    default List<String> warnings() {
        return List.of();
    }
}
