package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.validation.CapacityRules;
import dev.mqttdq.config.validation.OutcomeRules;
import dev.mqttdq.config.validation.SourceRules;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.queues.registry.QueueRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies changes of queue definitions to the registry and to the running queues. Confined to the manager's thread.
 *
 * <p>Deletion is crash-safe: a tombstone is written first, then the registry entry is removed, then the data.
 */
final class QueueDefinitions {

    private final QueueContext context;
    private final QueueRegistry registry;
    private final QueueStores stores;
    private final QueueManager queues;
    private final Supplier<Configuration> configurations;

    private final Queue<Creation> requested = new ConcurrentLinkedQueue<>();

    private record Creation(MessageQueueSettings settings, CompletableFuture<Void> result) {}

    QueueDefinitions(QueueContext context, QueueManager queues, Supplier<Configuration> configurations) {
        this.configurations = configurations;
        this.context = context;
        this.registry = context.registry();
        this.stores = context.stores();
        this.queues = queues;
    }

    void configure(Configuration configuration) {
        registry.configured(configuration.queues(), configuration.templates());
        registry.all().forEach(this::apply);
    }

    /**
     * Applies the changes that other instances made to a shared registry. Returns false if the registry could not be
     * synchronized.
     *
     * @param agreed whether all instances have the same queue configuration
     */
    boolean synchronize(boolean agreed) {
        boolean current = registry.synchronize(agreed);
        registry.all().forEach(this::apply);
        for (ManagedQueue queue : queues.all().values()) {
            if (registry.find(queue.name()).isEmpty()) {
                queues.stop(queue);
                queues.all().remove(queue.name());
            }
        }
        return current;
    }

    private void requireValid(MessageQueueSettings settings) {
        SourceRules.problem(configurations.get(), settings, false).ifPresent(rule -> {
            throw new QueueRefusedException(QueueRefusedException.Kind.BAD_REQUEST, "source: " + rule);
        });
        Map<String, String> conflicts = new TreeMap<>(SourceRules.conflicts(configurations.get(), settings));
        conflicts.putAll(OutcomeRules.conflicts(settings, context::settingsOf));
        conflicts.forEach((key, rule) -> {
            throw new QueueRefusedException(QueueRefusedException.Kind.BAD_REQUEST, key + ": " + rule);
        });
    }

    private MessageQueueSettings withDefaultSource(MessageQueueSettings settings) {
        Configuration configuration = configurations.get();
        boolean toListener = settings.source() == null
                && configuration.isListener(BrokerSettings.LISTENER)
                && !configuration.hasLocalBroker(
                        registry.all().stream().map(QueueDefinition::settings).toList());
        return toListener ? settings.withSource(BrokerSettings.LISTENER) : settings;
    }

    /** Adds a queue to the next {@link #createRequested}. Any thread may call it. */
    CompletableFuture<Void> requestCreation(MessageQueueSettings settings) {
        Creation creation = new Creation(settings, new CompletableFuture<>());
        requested.add(creation);
        return creation.result();
    }

    /** Creates all requested queues with one registry write. */
    void createRequested() {
        List<Creation> batch = Stream.generate(requested::poll)
                .takeWhile(Objects::nonNull)
                .filter(creation -> !creation.result().isCancelled())
                .toList();
        if (batch.isEmpty()) {
            return;
        }
        try {
            List<QueueDefinition> added = new ArrayList<>();
            registry.atomically(() -> {
                added.clear();
                added.addAll(registry.createAll(additions -> batch.forEach(creation -> admit(creation, additions))));
            });
            if (!added.isEmpty()) {
                added.forEach(this::apply);
                queues.startCreated(added);
            }
            batch.forEach(creation -> creation.result().complete(null));
        } catch (RuntimeException e) {
            batch.forEach(creation -> creation.result().completeExceptionally(e));
        }
    }

    /** Adds one requested queue to the batch. If it is refused, only its own request fails. */
    private void admit(Creation creation, QueueRegistry.Additions additions) {
        if (creation.result().isDone()) {
            return;
        }
        try {
            if (DiskClusterQueues.isDiskCluster(configurations.get())) {
                throw new QueueRefusedException(QueueRefusedException.Kind.BAD_REQUEST, DiskClusterQueues.REFUSAL);
            }
            MessageQueueSettings settings = withDefaultSource(creation.settings());
            requireValid(settings);
            additions.add(settings, count -> CapacityRules.queueProblem(configurations.get(), count));
        } catch (QueueRefusedException e) {
            creation.result().completeExceptionally(e);
        }
    }

    void rename(String name, String to) {
        registry.atomically(() -> apply(registry.rename(name, to)));
        // Apply all definitions, because the rename may have removed a former name from another queue.
        registry.all().forEach(this::apply);
        queues.reconcile();
    }

    void update(MessageQueueSettings settings) {
        requireValid(settings);
        registry.atomically(() -> apply(registry.update(settings)));
        // A new dead_letter_queue may belong to another instance. Reconciling starts the periodic forwarding of dead
        // letters to it.
        queues.reconcile();
    }

    private void apply(QueueDefinition definition) {
        ManagedQueue present = queues.all().get(definition.name());
        if (present != null && !present.definition().id().equals(definition.id())) {
            // Another instance deleted or renamed the queue that had this name.
            queues.stop(present);
            present = null;
        }
        if (present == null) {
            queues.register(definition);
        } else if (!present.definition().equals(definition)) {
            present.reconfigure(definition);
        }
    }

    void delete(ManagedQueue queue) {
        if (queue.isOpening()) {
            // Refuse instead of waiting, because opening can take minutes and cannot be interrupted.
            throw new QueueRefusedException(
                    QueueRefusedException.Kind.NOT_READY, "Not ready: the queue is still opening");
        }
        stores.writeTombstone(queue.definition().id());
        try {
            registry.atomically(() -> registry.delete(queue.name()));
            queues.stop(queue);
            queues.all().remove(queue.name());
        } finally {
            queues.reconcile();
        }
    }

    /** Deletes the data behind each tombstone, or removes the tombstone if the registry still lists its queue. */
    void completeDeletions() {
        for (String id : stores.tombstones()) {
            if (!stores.ownership().isLocal(stores.directory(id))) {
                continue;
            }
            if (registry.all().stream().anyMatch(queue -> queue.id().equals(id))) {
                stores.removeTombstone(id);
            } else if (!queues.isStopping(id)) {
                stores.delete(id);
            }
        }
    }
}
