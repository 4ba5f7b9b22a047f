package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.message.OrderKey;
import org.jspecify.annotations.Nullable;

/**
 * A reason why messages wait although the remote is connected. Each reason has a {@link Scope}, which says which later
 * messages wait with them.
 */
public enum Hold implements Labelled {
    /** The remote has answered with an error. That can last for ever, so other topics must continue. */
    REJECTED(Scope.TOPIC, Cause.REJECTED),
    /** The settings give the message no valid topic at the remote, and the dead letters are nearly full. */
    INVALID_TOPIC(Scope.TOPIC, Cause.INVALID_TOPIC),
    /**
     * The connection closed while the message was alone in flight, so it may be a poison message. The
     * {@code RetrySlots} decide when it is retried.
     */
    HUNG_UP(Scope.TOPIC, Cause.POISON_SUSPECTED),
    /**
     * The topic may make the remote close the connection, so the topics that it has accepted ({@code AcceptedTopics})
     * are sent first.
     */
    HEAD_START(Scope.TOPIC, null),
    /** The message has reached no subscriber. One application usually reads all topics, and needs their order. */
    NO_SUBSCRIBER(Scope.ORDER_KEY, Cause.NO_SUBSCRIBERS),
    /**
     * The message has reached no subscriber at the local broker. Each device subscribes there, and an absent one must
     * not delay the others.
     */
    NO_LOCAL_SUBSCRIBER(Scope.TOPIC, Cause.NO_SUBSCRIBERS),
    /** Connections end before a large message has arrived, so it waits for a stable one. */
    INTERRUPTED(Scope.ORDER_KEY, Cause.TRANSFER_INTERRUPTED),
    /** The remote's profile limits how often a topic may be retained. */
    RETAINED_INTERVAL(Scope.ORDER_KEY, null),
    /**
     * A {@link FormerPartition} is stuck with older messages of the topic. Those have a hold of their own, which may
     * never end. While a former partition still drains, all topics wait for it.
     */
    FORMER_PARTITION(Scope.TOPIC, null);

    /** The later messages that wait behind a held one. The topics of a Sparkplug edge node always count as one. */
    enum Scope {
        TOPIC,
        /** All that share its {@link OrderKey}: the topic, or every topic if the bridge has one partition. */
        ORDER_KEY
    }

    final Scope scope;

    /** The problem that the status reports. Null if the wait is not a problem, and ends without a successful retry. */
    final @Nullable Cause cause;

    Hold(Scope scope, @Nullable Cause cause) {
        this.scope = scope;
        this.cause = cause;
    }
}
