package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.TransferCursor;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the backlog of a queue from a leaving instance to the queue's new owner. A message is deleted here only after
 * the owner has stored it. Last-value queues are not moved: an old value would replace a newer one. Not thread-safe.
 */
final class BacklogTransfer {

    private static final Logger log = LoggerFactory.getLogger(BacklogTransfer.class);

    /** Fits into a request after Base64 encoding. A larger message stays on this instance. */
    private static final long MAX_BATCH_BYTES = 2 << 20;

    /** How long consumers get to acknowledge. A message that is still in flight afterwards may be duplicated. */
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(5);

    private final MessageQueues queues;
    private final Instances instances;
    private final LongSupplier nanoTime;
    private final RepeatedWarning failure;
    private final Map<String, Long> pausedAt = new HashMap<>();
    private final Map<String, TransferCursor> cursors = new HashMap<>();

    BacklogTransfer(MessageQueues queues, Instances instances, LongSupplier nanoTime) {
        this.queues = queues;
        this.instances = instances;
        this.nanoTime = nanoTime;
        failure = new RepeatedWarning(nanoTime);
    }

    /** Blocks for one request. Returns whether it made progress. */
    boolean moveBatch(String name) {
        QueueView queue = queues.find(name).orElse(null);
        if (queue == null
                || queue.definition().settings().lastValue()
                || instances.ownerOf(name) != Instances.Owner.ANOTHER) {
            return false;
        }
        try {
            Long paused = pausedAt.get(name);
            if (paused == null) {
                queues.pause(name, true);
                pausedAt.put(name, nanoTime.getAsLong());
                log.info(
                        "Queue {}: moving {} messages to its new owner",
                        name,
                        queue.stats().messages());
                return false;
            }
            return (queue.stats().inflight() == 0 || nanoTime.getAsLong() - paused > ACK_TIMEOUT.toNanos())
                    && send(name);
        } catch (StorageException | QueueRefusedException e) {
            warn(name, String.valueOf(e.getMessage()));
            return false;
        }
    }

    private boolean send(String name) {
        StoredMessages backlog = queues.contents(name).waiting();
        TransferCursor cursor = cursors.computeIfAbsent(name, queue -> new TransferCursor(MAX_BATCH_BYTES));
        List<Found> batch = cursor.nextBatch(backlog);
        if (batch.isEmpty()) {
            // Consumers can still receive the messages that could not be moved.
            queues.pause(name, false);
            return false;
        }
        if (!instances
                .putAll(
                        name,
                        batch.stream().map(found -> found.stored().message()).toList())
                .join()) {
            warn(name, "the owner did not store them");
            return false;
        }
        cursor.settle(backlog, batch, index -> true);
        return true;
    }

    private void warn(String name, String cause) {
        failure.warn(
                suppressed -> log.warn("Queue {}: cannot move messages to its new owner ({}); retrying", name, cause));
    }
}
