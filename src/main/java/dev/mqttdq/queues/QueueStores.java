package dev.mqttdq.queues;

import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.lifecycle.StoredCounters;
import dev.mqttdq.lifecycle.StoredPause;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.dispatch.DispatchCheckpoint;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.partition.PartitionQueues;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of each queue: its log, its dead letters, its buffered outcomes, and the catalog entries
 * {@code <id>.sent}
 * ({@link DispatchCheckpoint}) and {@code <id>.deleted}. All are named by ID, so that a recreated queue inherits
 * nothing. Methods throw {@link StorageException}.
 */
record QueueStores(Engine engine, PartitionQueues partitions) {

    private static final String DELETED = ".deleted";
    private static final String SENT = ".sent";

    Ownership ownership() {
        return engine.ownership();
    }

    /** Begins to open a queue's store; fails if another process has it open. */
    CompletableFuture<PartitionQueue> open(
            QueueDefinition definition, PartitionSettings settings, QueueCounters counters) {
        PartitionId id = new PartitionId("$queue/" + definition.name(), 0);
        return partitions.begin(directory(definition.id()), id, settings, counters);
    }

    DeadLetters deadLetters(
            QueueDefinition definition,
            long maxBytes,
            java.util.function.Consumer<CompletableFuture<PartitionQueue>> onOpening) {
        LogId log = engine.deadLetterLog(definition.id());
        PartitionId id = new PartitionId("$queue/" + definition.name() + "-dead", 0);
        boolean automatic = definition.settings().hasAutomaticDeadLetterLimit();
        return new DeadLetters(engine.logs().exists(log), maxBytes, automatic, (how, drops) -> {
            CompletableFuture<PartitionQueue> opening = partitions.begin(log, id, how, drops);
            onOpening.accept(opening);
            return opening;
        });
    }

    boolean hasOutcomeBuffer(String id) {
        return engine.logs().exists(engine.outcomeLog(id));
    }

    CompletableFuture<PartitionQueue> openOutcomeBuffer(
            QueueDefinition definition, PartitionSettings settings, QueueCounters counters) {
        PartitionId id = new PartitionId("$queue/" + definition.name() + "-outcomes", 0);
        return partitions.begin(engine.outcomeLog(definition.id()), id, settings, counters);
    }

    DispatchCheckpoint sent(String id, @Nullable ToIntFunction<ApplicationMessage> priority) {
        return new DispatchCheckpoint(engine.catalog(), key(id, SENT), priority);
    }

    StoredPause pause(String id) {
        return new StoredPause(engine.catalog(), engine.queuePauseKey(id));
    }

    StoredCounters counters(String id, QueueCounters counters) {
        return new StoredCounters(engine.catalog(), directory(id), counters);
    }

    LogId directory(String id) {
        return engine.queueLog(id);
    }

    /** Whether the queue's log or its dead-letter log exists. */
    boolean exists(String id) {
        return engine.logs().exists(directory(id)) || engine.logs().exists(engine.deadLetterLog(id));
    }

    /** Records the intent to delete a queue, so that the deletion resumes after a crash. */
    void writeTombstone(String id) {
        engine.catalog().mark(key(id, DELETED));
    }

    /** Cancels {@link #writeTombstone}. */
    void removeTombstone(String id) {
        engine.catalog().delete(key(id, DELETED));
    }

    /** The IDs of queues whose deletion has begun. */
    List<String> tombstones() {
        return engine.catalog().list(QueueRegistry.GROUP).stream()
                .filter(key -> key.endsWith(DELETED))
                .map(key -> key.substring(QueueRegistry.GROUP.length() + 1, key.length() - DELETED.length()))
                .toList();
    }

    /** Deletes a closed queue. */
    void delete(String id) {
        engine.logs().delete(engine.outcomeLog(id));
        engine.logs().delete(engine.deadLetterLog(id));

        engine.logs().delete(directory(id));
        engine.catalog().delete(key(id, SENT));
        engine.catalog().delete(engine.queuePauseKey(id));
        removeTombstone(id);
    }

    private static String key(String id, String suffix) {
        return QueueRegistry.GROUP + "/" + id + suffix;
    }
}
