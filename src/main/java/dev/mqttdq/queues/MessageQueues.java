package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.dispatch.ConsumerView;
import dev.mqttdq.status.Pause;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The message queues of this instance. Thread-safe. Reads never block. A change is durable and applied when its method
 * returns, or throws {@code QueueRefusedException}.
 */
public interface MessageQueues {

    /** Every queue, by name. */
    List<QueueView> queues();

    Optional<QueueView> find(String name);

    /** The settings of the queue that has this name, or had it before a rename, on whichever instance it runs. */
    Optional<MessageQueueSettings> settingsOf(String name);

    /** The former names of a queue under which it still serves subscriptions, the latest first. */
    List<String> formerNames(String name);

    /** The present name of the queue with this ID. */
    Optional<String> nameOf(String id);

    QueueView create(MessageQueueSettings settings);

    /** Changes a queue. Its name, filter and type cannot change. */
    QueueView update(MessageQueueSettings settings);

    /**
     * Renames a queue. Subscribers of a former name keep receiving its messages until another queue has that name.
     */
    QueueView rename(String name, String to);

    /** Deletes a queue with its messages; its subscriptions wait for the name to exist again. */
    void delete(String name);

    /** Pauses delivery, or resumes it if the pause is null. A paused queue still stores messages. */
    void pause(String name, @Nullable Pause pause);

    /** Appends outcomes from another instance in order, with their arrival times, and returns when they are durable. */
    void putAll(String name, List<ApplicationMessage> messages);

    /** Stores dead letters from another instance durably, as new messages. Returns for each whether it was accepted. */
    List<Boolean> putDeadLetters(String name, List<DeadLetter> letters);

    /** The stored messages of a queue; fails if it is not running. */
    QueueOperations contents(String name);

    List<ConsumerView> consumers(String name);

    /** Whether any queue is still opening, which takes minutes for a large backlog. */
    boolean areOpening();

    /** Whether message queues are enabled by {@code enable}; {@code auto} means that a queue exists. */
    boolean isEnabled();

    /** Registers a non-blocking listener for changes of {@link #isEnabled}. It runs on the manager's thread. */
    void whenChanged(Runnable task);

    /** The problems that concern no single queue; see {@code QueueRegistry.problems}. */
    List<String> problems();

    /** The active options. */
    MessageQueuesSettings.Options options();

    void options(MessageQueuesSettings.Options options);
}
