package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueueSettings.TopicForm;
import dev.mqttdq.message.ApplicationMessage;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Attaches the subscriptions of clients to queues. Thread-safe and non-blocking. */
public interface QueueSubscriptions {

    /**
     * Creates the queue that a subscription names, if it is missing and auto-create is on.
     *
     * @param topic has a filter that the ACL allows the client to subscribe to
     * @return completes when the queue has subscribed, and at once if nothing is to be created; fails with a
     *     {@code QueueRefusedException} if the creation is refused or times out
     */
    CompletableFuture<?> createIfMissing(QueueTopic topic);

    /**
     * Attaches a subscription as soon as its queue exists with the filter that the topic names. It survives the
     * deletion and recreation of the queue. Messages may arrive before this returns.
     */
    Attachment subscribe(QueueTopic topic, Subscriber subscriber);

    /** The settings of the queue that serves this name; empty if this instance does not know them. */
    default Optional<MessageQueueSettings> settingsOf(String name) {
        return Optional.empty();
    }

    /** The former names of a queue under which it still serves subscriptions, the latest first. */
    default List<String> formerNames(String name) {
        return List.of();
    }

    /** The queues with groups that this instance knows, wherever they run. */
    default List<MessageQueueSettings> groupedQueues() {
        return List.of();
    }

    /** The queues that this instance knows, wherever they run, and that expect consumers to be connected. */
    default List<MessageQueueSettings> workerQueues() {
        return List.of();
    }

    /** Whether a queue has a backlog and no consumer. Fails if its owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue) {
        return CompletableFuture.completedFuture(false);
    }

    /** Whether a group has a backlog and no consumer. Fails if the queue's owner does not respond. */
    default CompletableFuture<Boolean> awaitsConsumer(String queue, String group) {
        return CompletableFuture.completedFuture(false);
    }

    /** Controls a subscription. Each method may be called repeatedly. */
    interface Attachment {

        /** Ends the subscription because its connection has closed. Its messages in flight are redelivered. */
        void close(CloseCause cause);

        /** Sends no more, and redelivers the messages in flight after {@code unsubscribe_grace} or at the close. */
        default void unsubscribe() {
            close(CloseCause.NORMAL);
        }

        /** Tells the queue that the result of {@link Subscriber#scopes} has changed. */
        default void scopesChanged() {}

        /** Tells the queue that the result of {@link Subscriber#filters} has changed. */
        default void filtersChanged() {}
    }

    /**
     * One subscription of a connected client. It is called on the queue's loop and must not block. A few offers may
     * still arrive after the subscription has ended, and it must refuse them.
     */
    interface Subscriber {

        /** The client's id, for logs. */
        String clientId();

        /** Null for an anonymous client. */
        default @Nullable String username() {
            return null;
        }

        /**
         * The client's topic filters, of which a message must match one; empty if the subscription accepts every
         * message of its queue or group.
         */
        default List<String> filters() {
            return List.of();
        }

        /**
         * Identifies the client's connection, together with the client ID. That also holds if a peer relays the
         * subscription.
         */
        default String connectionId() {
            return "";
        }

        /** Closes the client's connection, and so this subscription, because another has taken over its group. */
        default void displace() {}

        /** Closes the client's connection, because messages that it has not acknowledged leave no room for others. */
        default void disconnectAfterTimeouts() {}

        /** What the ACL allows this subscription to read. */
        default Set<QueueTopic.Scope> scopes() {
            return EnumSet.allOf(QueueTopic.Scope.class);
        }

        /** Whether it declines the messages that its client has published. */
        default boolean noLocal() {
            return false;
        }

        /**
         * Returns the consumer's limits, for relaying from peers; null if it receives only this instance's messages.
         */
        default @Nullable Capacity capacity() {
            return null;
        }

        /**
         * Sends a message, or returns why it cannot.
         *
         * @param onCapacity to be run from any thread when there is room after {@code NO_ROOM}; does not block
         */
        OfferResult offer(Delivery delivery, Runnable onCapacity);
    }

    /** A client's maximum messages in flight and maximum packet size. */
    record Capacity(int window, long packetSize) {}

    /**
     * A message for a subscriber. It is redelivered to others if the subscription ends before the client responds.
     *
     * @param offset the message's number in its queue
     * @param id unique, and the same in each redelivery; null if a peer has already added all properties
     * @param form selects the topic of the delivery
     * @param message as published, but with the remaining Message Expiry Interval
     * @param attempt 1 for the first delivery to any consumer
     * @param onResponse gets the PUBACK's reason code. Thread-safe and non-blocking; ignored once the subscription has
     *     ended. It does not retain the message.
     */
    record Delivery(
            long offset,
            @Nullable String id,
            TopicForm form,
            ApplicationMessage message,
            int attempt,
            IntConsumer onResponse) {

        /** Success and "No matching subscribers" consume the message. Any other reason code rejects it. */
        public static boolean consumes(int reasonCode) {
            return reasonCode == 0 || reasonCode == 0x10;
        }
    }

    /** The outcome of an offer. */
    enum OfferResult {
        SENT,
        /** The client's Receive Maximum is reached across its subscriptions, or its socket is not writable. */
        NO_ROOM,
        /** The message exceeds the client's Maximum Packet Size (MQTT 5.0 section 3.1.2.11.4). */
        TOO_LARGE,
        /** The client published the message itself, and subscribes with No Local. */
        OWN_MESSAGE,
        /** The message matches none of the {@link Subscriber#filters}. */
        NOT_SUBSCRIBED
    }
}
