package dev.mqttdq.queues;

import dev.mqttdq.queues.registry.QueueDefinition;
import java.util.List;
import java.util.Map;

/** The operations of {@link QueueManager} that its parts need. Only {@link #all} may be called from other threads. */
interface QueueLifecycle {

    /** The live map of queues by name. */
    Map<String, ManagedQueue> all();

    /** Adds a queue, replacing its entry under a former name. It starts with the next {@link #reconcile}. */
    void register(QueueDefinition definition);

    /** Starts, stops and cleans up queues until they match the registry. */
    void reconcile();

    /** Starts queues that were just registered. Use it instead of {@link #reconcile} if nothing else has changed. */
    void startCreated(List<QueueDefinition> created);

    /** Stops a queue and cancels its drain. Its messages are kept. */
    void stop(ManagedQueue queue);

    boolean isStopping(String id);
}
