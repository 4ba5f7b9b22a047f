package dev.mqttdq.queues;

import dev.mqttdq.config.MessageQueueSettings;
import dev.mqttdq.config.MessageQueuesSettings;
import dev.mqttdq.egress.DeadLetter;
import dev.mqttdq.egress.QueueContents;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.queues.Instances.Destination;
import java.util.List;
import java.util.Optional;

/**
 * All message queues of this instance, to be looked at and changed. Any thread may call; reading never blocks, a change is
 * on disk and in force when its method returns, and one that cannot be made throws a {@link QueueRefusedException}.
 */
public interface MessageQueues {

    /** Every queue, by name. */
    List<QueueView> queues();

    Optional<QueueView> find(String name);

    QueueView create(MessageQueueSettings settings);

    /** Changes a queue; name, filter and last-value flag must be what they are. */
    QueueView update(MessageQueueSettings settings);

    /** Gives a queue another name; who subscribes to the former one gets its messages until another queue has that. */
    QueueView rename(String name, String to);

    /** Deletes a queue with its messages; its subscriptions wait for the name to exist again. */
    void delete(String name);

    /** Stops handing out the messages of a queue, or goes on; they go on being stored. Lasts until the end of the process. */
    void pause(String name, boolean paused);

    /** Appends messages in order with their arrival times, and returns when they are durable. */
    void putAll(String name, List<BridgeMessage> messages);

    /** Stores dead letters from another instance durably. Returns for each whether it was accepted. */
    List<Boolean> putDeadLetters(String name, Destination destination, List<DeadLetter> letters);

    /** The messages of a queue; fails where it does not run. */
    QueueContents kept(String name);

    /** Who consumes a queue. */
    List<ConsumerView> consumers(String name);

    /** Whether messages of some queue are still being opened, which takes minutes where they are many. */
    boolean areOpening();

    /** Whether message queues are on: by {@code enable}, where {@code auto} means that there is a queue. */
    boolean isOn();

    /** Has a task run each time that {@link #isOn} may have changed, on the thread that makes changes: it must not block. */
    void whenChanged(Runnable task);

    /** What is wrong beside single queues, for an operator: those of {@link QueueRegistry#problems}. */
    List<String> problems();

    /** The options in force. */
    MessageQueuesSettings.Options options();

    void options(MessageQueuesSettings.Options options);
}
