package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import java.util.List;

/**
 * What an operator can do with a running message queue. Thread-safe; each call blocks until the store has responded.
 */
public interface QueueOperations extends QueueContents {

    MessageQueueSettings settings();

    /** Lists groups that have a backlog. */
    List<QueueGroups.Group> groups(GroupQuery query);

    /** The number of consumers that read a group, including those of the whole queue. */
    int consumersOf(String group);

    /** The delivery state of those of these messages that have been delivered at least once. */
    List<DeliveryView> deliveries(List<Found> messages);

    /** Moves dead letters from its {@code dead_letter_queue} to the end of its backlog, and returns their number. */
    int resend(StoredMessages from, List<Found> found);

    /** Deletes messages even if they are in flight or being retried, and returns their number. */
    int cancel(List<Found> messages);

    /**
     * Stores a message durably and returns its ID, or fails if the queue is full or its key expression yields no key.
     */
    Place send(ApplicationMessage message);

    /**
     * Looks up the queued values for the keys of these messages. Call it only for a last-value queue. It reads the
     * whole queue.
     */
    QueuedValues valuesFor(List<ApplicationMessage> messages);
}
