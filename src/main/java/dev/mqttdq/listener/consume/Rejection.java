package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.registry.QueueRefusedException;
import io.netty.handler.codec.mqtt.MqttReasonCodes.SubAck;

/** Why a subscription is refused, and what the operator can do. */
public record Rejection(SubAck code, String reason, String advice) implements Resolution {
    public static final Rejection NO_QUEUE = new Rejection(
            SubAck.TOPIC_FILTER_INVALID,
            "this listener serves only message queues; subscribe to $queue/<name>",
            "Connect this client to a broker, or store the topic in a queue; with consumers = devices, a plain filter can read one group");
    public static final Rejection INVALID = new Rejection(
            SubAck.TOPIC_FILTER_INVALID, "invalid queue name or topic filter", "Subscribe to $queue/<name>");
    public static final Rejection NOT_ALLOWED = new Rejection(
            SubAck.NOT_AUTHORIZED,
            "denied by the listener's ACL rules",
            "Check the client's topic and listener.rules; allow a device only its own group, with ${username}");
    public static final Rejection TOO_MANY =
            new Rejection(SubAck.QUOTA_EXCEEDED, "too many subscriptions", "Spread them over several connections");

    public static Rejection noGroup(QueueTopic topic, MessageQueueSettings queue) {
        if (topic.selectsAllOf(queue)) {
            return new Rejection(
                    SubAck.TOPIC_FILTER_INVALID,
                    "a queue with consumers = devices cannot be read as a whole, which would consume the commands of absent devices",
                    "Subscribe to one device's group, or browse the queue's messages");
        }
        return new Rejection(
                SubAck.TOPIC_FILTER_INVALID,
                "the filter must name one group in its first " + queue.groupLevels()
                        + " levels, and cover all that "
                        + queue.topicFilter().value() + " accepts for it",
                "Subscribe to the queue's filter with the group in place of its first levels");
    }

    public static Rejection notCreated(Throwable failure) {
        String reason = "cannot create the queue: " + failure.getMessage();
        if (failure instanceof QueueRefusedException refusal
                && refusal.kind() == QueueRefusedException.Kind.MAX_QUEUE_COUNT_REACHED) {
            return new Rejection(SubAck.QUOTA_EXCEEDED, reason, "Raise that limit, or use one queue with group_levels");
        }
        return new Rejection(
                SubAck.UNSPECIFIED_ERROR,
                reason,
                "Check the queue's status and the log; the client has to subscribe again");
    }
}
