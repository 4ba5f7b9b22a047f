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

    /** Describes those of the queued messages that have been delivered. */
    List<DeliveryView> deliveries(List<Found> messages);

    /** Moves dead letters from its {@code dead_letter_queue} to the end of its backlog, and returns their number. */
    int resend(StoredMessages from, List<Found> found);

    /** Deletes messages even if they are in flight or being retried, and returns their number. */
    int cancel(List<Found> messages);

    /** Stores a message durably and returns its ID, or fails if the queue is full or finds no key. */
    Place send(ApplicationMessage message);

    /** Looks up the keys of these messages. Only for a last-value queue, all of which it reads. */
    QueuedValues valuesFor(List<ApplicationMessage> messages);
}
