package dev.mqttdq.store.engine;

import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Opens and deletes the logs of an {@link Engine}. Methods may block and throw {@code StorageException}. Thread-safe.
 */
public interface LogStore {

    /**
     * Opens a log for its only writer, and creates it if it is missing. Corrupt records do not fail the call.
     *
     * @param owner runs tasks on the partition's thread, where the log must complete its futures
     * @throws StorageException of kind LOCKED if the log has another writer
     */
    PartitionLog open(LogId id, PartitionSettings settings, Executor owner);

    boolean exists(LogId id);

    /** Deletes a closed log if it exists. An interrupted deletion never brings back a settled message. */
    void delete(LogId id);

    /**
     * Identifies the storage device of a log. Logs on the same device have the same value, and are likely to hang
     * together if it fails. Does not throw; the log need not exist.
     */
    default String volume(LogId id) {
        return "";
    }

    /** Conditions of the volumes that need attention. Does not block. */
    default List<String> warnings() {
        return List.of();
    }

    /**
     * Whether the logs are reached over the network. If so, {@link #open} waits for the network, and limits its own
     * memory use.
     */
    default boolean isRemote() {
        return false;
    }
}
