package dev.mqttdq.queues;

import dev.mqttdq.queues.registry.QueueDefinition;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands queues over to their owners. Confined to the manager's thread.
 *
 * <p>The new owner subscribes first. This instance then unsubscribes, transfers its dead letters, delivers its backlog
 * and deletes its copy. Both instances are in one share group meanwhile, so each message reaches exactly one of them.
 */
final class QueuePlacement {

    private static final Logger log = LoggerFactory.getLogger(QueuePlacement.class);

    private final QueueContext context;
    private final QueueLifecycle queues;
    private final DeadLetterTransfer deadLetters;

    /** For each leaving queue, whether its new owner has subscribed. */
    private final Map<ManagedQueue, CompletableFuture<Boolean>> handovers = new HashMap<>();

    QueuePlacement(QueueContext context, QueueLifecycle queues, DeadLetterTransfer deadLetters) {
        this.context = context;
        this.queues = queues;
        this.deadLetters = deadLetters;
    }

    /** Advances all handovers. Returns false while any is incomplete. */
    boolean advance() {
        if (context.instances().shareStorage()) {
            // The engine moves a queue with its data and its session.
            queues.all().values().forEach(deadLetters::forward);
            return true;
        }
        handovers.keySet().retainAll(queues.all().values());
        boolean complete = true;
        for (ManagedQueue queue : queues.all().values()) {
            complete &= switch (context.instances().ownerOf(queue.name())) {
                case THIS -> {
                    keep(queue);
                    yield true;
                }
                case ANOTHER -> !queue.isHere() || handOver(queue);
                case UNKNOWN -> false;
            };
        }
        return complete;
    }

    private void keep(ManagedQueue queue) {
        if (handovers.remove(queue) != null) {
            // Ownership came back, so the queue must restart to subscribe again.
            queues.stop(queue);
        }
        deadLetters.forward(queue);
    }

    private boolean handOver(ManagedQueue queue) {
        QueueDefinition definition = queue.definition();
        CompletableFuture<Boolean> subscribed =
                handovers.computeIfAbsent(queue, key -> context.instances().createIfMissing(definition.settings()));
        if (!subscribed.isDone() || queues.isStopping(definition.id())) {
            return false;
        }
        if (!subscribed.join()) {
            handovers.remove(queue);
            return false;
        }
        deadLetters.moveToOwner(queue);
        // In this order: only a drained queue produces no more dead letters.
        if (!queues.drainQueue(queue) || queue.mayHaveDeadLetters()) {
            return false;
        }
        queues.stop(queue);
        context.stores().delete(definition.id());
        handovers.remove(queue);
        log.info("Queue {}: handover to its new owner is complete", queue.name());
        if (!definition.declared()) {
            context.registry().delete(queue.name());
            queues.all().remove(queue.name());
        }
        return true;
    }
}
