package dev.mqttdq.store.engine;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.LogId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks which logs belong to which bridge, across renames and changes of the partition count. A bridge's logs are
 * identified together by one root ID. Methods may block and throw {@code StorageException}; a failed call can be
 * retried. Thread-safe.
 */
public interface BridgeLogs {

    /**
     * The logs of one bridge. A <i>generation</i> is one set of partitions; a new one begins when their number changes.
     *
     * @param current the partitions that receive new messages
     * @param earlier the partitions of earlier generations, oldest first; they are sent first, to keep the order per
     *     topic
     */
    record Layout(List<LogId> current, List<List<LogId>> earlier, LogId deadLetters) {

        public List<LogId> all() {
            List<LogId> all = new ArrayList<>(current);
            earlier.forEach(all::addAll);
            all.add(deadLetters);
            return all;
        }
    }

    /** The root that these settings select; touches no storage. */
    LogId root(BridgeSettings bridge);

    /** Records a root before its first use, so that it can be found after the bridge is removed. */
    void register(LogId root, String bridge);

    /** The stored logs of a bridge that may no longer be configured. */
    Optional<LogId> find(String bridge);

    /** The names of all bridges that may have stored logs. Touches no storage. */
    Set<String> names();

    /**
     * Takes over the logs of a renamed bridge, as generations that are older than those under {@code root}. All logs
     * must be closed.
     */
    void adopt(LogId root, LogId former);

    /**
     * How many of the oldest {@link Layout#earlier} generations were taken over from a renamed bridge at a time when
     * this bridge already had a queue of its own.
     */
    int recoveredGenerations(LogId root);

    /** Starts a new generation if the partition count changed. All logs must be closed. */
    Layout prepare(LogId root, int partitions);

    /**
     * Starts a new generation if the current one may hold an edge node's Sparkplug messages in several partitions, as
     * releases before 0.15.0 stored them. All logs must be closed.
     */
    void partitionByEdgeNode(LogId root);

    /** The layout as it was last prepared. */
    Layout layout(LogId root);

    /**
     * The log of the delivered messages that are kept for a replay. It may not exist, and is no part of the
     * {@link Layout}.
     */
    LogId delivered(LogId root);

    boolean exists(LogId root);

    /** Like {@link #exists}, but false if the location exists and contains only data other than a queue. */
    default boolean holdsQueue(LogId root) {
        return exists(root);
    }

    /**
     * Turns all logs under a root into an orphan, in one atomic step. They must be closed.
     *
     * @param name an unused {@link OrphanQueue#nameOfDisabled}
     */
    void setAside(LogId root, String name);

    /** All stored bridges except these. */
    List<OrphanQueue> orphans(Collection<LogId> inUse);

    /** Deletes all logs under a root. */
    void delete(LogId root);

    long freeBytes(LogId root);
}
