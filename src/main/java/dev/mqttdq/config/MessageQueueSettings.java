package dev.mqttdq.config;

import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.message.TopicFilter;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * One message queue: what it takes and how it hands it out.
 *
 * @param name its key in {@code queues.declare}, or as it was made
 * @param topicFilter Topic filter of the local messages that the queue takes. Cannot be changed.
 * @param lastValue Whether a new message replaces the unconsumed one with the same key. Cannot be changed.
 * @param keyExpression How the key of a message is found; of no effect where {@code is_lastvalue} is false. Where
 *     {@code from_property} is set, the default is {@code message.from}.
 * @param priorityExpression How the priority of a message is found, as its key is: a number from 0 to 9. Higher ones come first, and
 *     those of one priority in order. Empty, or where it gives no number: 0.
 * @param retention Older messages are neither delivered nor kept.
 * @param dispatchStrategy Which of the subscribers that have room gets the next message.
 * @param topicForm Topic that subscribers get messages with: {@code original} as published, or {@code queue}, which matches the
 *     subscription to {@code $queue/…} and is for clients that look for a callback by topic.
 * @param maxMessages Most messages, or {@code infinity}; beyond, the oldest unconsumed ones are dropped.
 * @param maxMessageBytes Most bytes of messages, or {@code infinity}; beyond, the oldest unconsumed ones are dropped.
 * @param consumerMaxInflight Unacknowledged messages of this queue per subscriber, never above the client's Receive Maximum.
 * @param redispatchInterval Wait before a rejected message is offered again when nobody else can take it; doubles with each
 *     further one, up to 30 s.
 * @param ackTimeout A message that a subscriber has not acknowledged for so long goes to others. 0: it may take as long as it
 *     likes.
 * @param maxDeliveries Failed attempts before a message becomes a dead letter; -1 never. Rejections count, and the end of a
 *     subscriber for the message that it had longest.
 * @param deadLetterQueue Message queue that gets what is given up. Empty, or while that does not run: the dead letters.
 * @param deadLetterLimits Whether what {@code limits} and {@code data_retention_period} give up becomes a dead letter as well.
 * @param deadLetterBytes Most bytes of dead letters, to be sent again or deleted; the oldest go. 0 keeps none.
 * @param renamedFrom The name that this queue had before: it takes over that queue with its messages. Who subscribes to that name
 *     gets this queue's messages until another queue has it.
 */
public record MessageQueueSettings(
        String name,

        @Pattern(regexp = "(?!\\$queue/|\\$q/).*", message = "must not begin with $queue/ or $q/, which mean queues")
        TopicFilter topicFilter,

        @Name("is_lastvalue") @DefaultValue("true") boolean lastValue,
        @DefaultValue("message.topic") @Nullable KeyExpression keyExpression,
        @Nullable KeyExpression priorityExpression,

        @Name("data_retention_period") @DefaultValue("7d") @Min(1)
        Duration retention,

        @DefaultValue("random") DispatchStrategy dispatchStrategy,
        @DefaultValue("original") TopicForm topicForm,

        @Name("limits.max_message_count") @DefaultValue("infinity")
        long maxMessages,

        @Name("limits.max_message_bytes") @DefaultValue("infinity")
        long maxMessageBytes,

        @DefaultValue("10") @Min(1) @Max(65_535) int consumerMaxInflight,
        @DefaultValue("100ms") @Min(1) Duration redispatchInterval,
        @DefaultValue("0") @Min(0) Duration ackTimeout,

        @DefaultValue("-1")
        @Min(-1)
        @Pattern(regexp = "-1|[1-9]\\d*", message = "must be -1 or an integer of at least 1")
        int maxDeliveries,

        @Pattern(regexp = NAME_PATTERN, message = NAME_RULE) @Nullable
        String deadLetterQueue,

        @DefaultValue("false") boolean deadLetterLimits,
        @DefaultValue("64MB") @Min(0) long deadLetterBytes,

        @Pattern(regexp = NAME_PATTERN, message = NAME_RULE) @Nullable
        String renamedFrom) {

    /** Which of the subscribers that have room gets the next message. */
    public enum DispatchStrategy {
        RANDOM,
        ROUND_ROBIN,
        /** The one with the fewest unacknowledged messages of this queue. */
        LEAST_INFLIGHT
    }

    /** The topic that subscribers get messages with. */
    public enum TopicForm {
        ORIGINAL,
        QUEUE
    }

    static final String NAME_PATTERN = "[0-9A-Za-z][0-9A-Za-z._-]{0,255}";

    /** What the name of a queue that somebody names looks like. */
    public static final java.util.regex.Pattern NAME = java.util.regex.Pattern.compile(NAME_PATTERN);

    /** What names must be like, in words. */
    public static final String NAME_RULE =
            "names must begin with a letter or digit and consist of at most 256 letters, digits, '.', '_' and '-'";

    public MessageQueueSettings {
        // Of no effect otherwise, so no difference either.
        keyExpression = lastValue ? keyExpression : null;
    }

    /** Whether a filter is one by which clients consume queues, so that no queue can have it. */
    public static boolean isOfListener(String filter) {
        return filter.startsWith("$queue/") || filter.startsWith("$q/");
    }

    public MessageQueueSettings named(String otherName, TopicFilter otherFilter) {
        return Records.copy(MessageQueueSettings.class, this, Map.of("name", otherName, "topicFilter", otherFilter));
    }

    /** Those of the same queue under another name. */
    public MessageQueueSettings renamed(String otherName) {
        return Records.copy(MessageQueueSettings.class, this, Map.of("name", otherName, "renamedFrom", name));
    }
}
