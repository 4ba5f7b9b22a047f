package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.placement.Instances.Owner;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.store.StorageException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates queues for subscriptions, at their owners. Concurrent subscriptions share one creation. Thread-safe. */
final class QueueAutoCreator {

    private static final Logger log = LoggerFactory.getLogger(QueueAutoCreator.class);

    private final QueueContext context;
    private final QueueLifecycle queues;
    private final QueueDefinitions definitions;
    private final Executor managerThread;
    private final RepeatedWarning failures;
    private final Map<String, CompletableFuture<?>> pending = new ConcurrentHashMap<>();

    QueueAutoCreator(
            QueueContext context, QueueLifecycle queues, QueueDefinitions definitions, Executor managerThread) {
        this.context = context;
        this.queues = queues;
        this.definitions = definitions;
        this.managerThread = managerThread;
        failures = new RepeatedWarning(context.nanoTime());
    }

    /**
     * Completes when the queue has subscribed at the local broker, is not to be created, or creation has failed or
     * timed out.
     */
    CompletableFuture<?> createIfMissing(QueueTopic topic) {
        String name = topic.name();
        MessageQueueSettings settings = topic.filter() == null || topic.shared()
                ? null
                : context.registry().options().autoCreate().settings(name, topic.filter());
        if (settings == null || exists(name) && !pending.containsKey(name)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> created = new CompletableFuture<>();
        CompletableFuture<?> present = pending.putIfAbsent(name, created);
        if (present != null) {
            return present;
        }
        if (context.instances().ownerOf(name) == Owner.THIS) {
            managerThread.execute(() -> createHere(settings).thenRun(() -> created.complete(null)));
        } else {
            var unused = context.instances().make(settings).thenRun(() -> created.complete(null));
        }
        return context.network()
                .completeAfter(ManagedQueue.SUBSCRIBE_TIMEOUT.multipliedBy(2), created)
                .whenComplete((done, failure) -> pending.remove(name, created));
    }

    private boolean exists(String name) {
        return queues.all().values().stream()
                .map(queue -> queue.definition().settings())
                .anyMatch(queue -> name.equals(queue.name()) || name.equals(queue.renamedFrom()));
    }

    private CompletableFuture<?> createHere(MessageQueueSettings settings) {
        try {
            if (!queues.all().containsKey(settings.name())) {
                definitions.create(settings);
            }
            return Objects.requireNonNull(queues.all().get(settings.name())).subscribed();
        } catch (QueueRefusedException | StorageException e) {
            failures.warn(suppressed -> log.warn(
                    "Queue {}: auto-creation failed: {}{}",
                    settings.name(),
                    e.getMessage(),
                    RepeatedWarning.suppressed(suppressed)));
            return CompletableFuture.completedFuture(null);
        }
    }
}
