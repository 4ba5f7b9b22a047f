package dev.mqttdq.egress.deadletter;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import java.util.List;

/** Lets an operator inspect and change the stored messages of a running bridge or message queue. Thread-safe. */
public interface QueueContents {

    /** Returns the backlog. Messages can be deleted from it unless they have already been read for sending. */
    StoredMessages waiting();

    DeadLetters deadLetters();

    /** The partition that stores new messages of a topic. */
    PartitionQueue partitionOf(String topic);

    /** Stores a message of an export. It replaces no queued message, and no retained value at a remote. */
    void appendImported(ApplicationMessage message, AppendListener listener);

    /** Moves dead letters to the end of the backlog, and returns their number. */
    int resend(List<Found> found);
}
