package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.MessageGroups;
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
 * The settings of one message queue: which messages it stores and how it dispatches them.
 *
 * @param name its key in {@code queues.declare}, or the name it was created with
 * @param topicFilter Topic filter of the messages to store. Cannot be changed. A declared
 *     {@code outcome_queue} may omit it, which means {@code #} with {@code source = "(none)"}.
 * @param lastValue Whether a new message replaces the unconsumed one with the same key. Cannot be changed.
 * @param keyExpression Expression for a message's key in a last-value queue. If {@code from_property} is set, the
 *     default is {@code message.from}.
 * @param priorityExpression Expression for a message's priority, 0 to 9. Higher priorities are dispatched first. The
 *     default priority is 0.
 * @param consumers Who consumes the queue: {@code workers}, which share its messages, or {@code devices}, each of which
 *     reads its own group. {@code devices} changes the defaults of {@code group_levels}, {@code ack_timeout} and
 *     {@code max_deliveries}.
 * @param groupLevels Number of leading topic levels that form a message's group. One message per group is in flight at
 *     a time. 0 disables groups. With {@code consumers = devices}, the default is the level of the filter's only
 *     {@code +}.
 * @param retention Messages older than this are removed; see {@code dead_letter_limits}. If it is not set, they become
 *     dead letters, whose oldest are deleted at {@code dead_letter_bytes}. A last-value queue then keeps its messages
 *     unless its key index is full.
 * @param dispatchStrategy How to choose among consumers with free capacity.
 * @param topicForm Topic of deliveries: {@code original}, or {@code queue} to match the {@code $queue/…} subscription,
 *     for clients that select a callback by topic.
 * @param maxMessages Maximum number of messages, or {@code infinity}. See {@code when_full}.
 * @param maxMessageBytes Maximum total size of messages, or {@code infinity}. See {@code when_full}.
 * @param maxGroupMessages Maximum number of messages per group, or {@code infinity}. At the limit, that group's oldest
 *     are dropped.
 * @param whenFull At a limit, {@code drop_oldest} drops the oldest messages. {@code wait} makes publishers wait, and
 *     requires {@code source = listener}.
 * @param consumerMaxInflight Maximum unacknowledged messages per consumer, capped by its Receive Maximum.
 * @param redispatchInterval Delay before a rejected message is retried if no other consumer is available. Doubles up to
 *     30 s.
 * @param ackTimeout Time for one message, from when it is its consumer's oldest. It is then redelivered. 0 disables the
 *     timeout. With {@code consumers = devices}, the default is 60 s, and a timeout closes the connection.
 * @param unsubscribeGrace Time for which a consumer that has unsubscribed may still acknowledge its messages.
 * @param maxDeliveries Failed attempts before a message is dead-lettered. -1 means unlimited. With
 *     {@code consumers = devices}, the default is 10.
 * @param deadLetterQueue Queue that receives dead letters. If it is unset or unavailable, they are kept with this
 *     queue.
 * @param deadLetterLimits Whether messages removed by {@code limits} or {@code data_retention_period} are
 *     dead-lettered. It is off by default if either is set, and in a last-value or outcome queue.
 * @param writtenDeadLetterBytes Maximum total size of dead letters. At the limit, the oldest are dropped. 0 keeps none.
 *     {@code auto} follows the free space, and keeps at least 64 MB. On Kafka it is 64 MB.
 * @param outcomeQueue Queue that receives a record for each message that leaves this one: whether it was acknowledged,
 *     or why it was dropped.
 * @param renamedFrom Former name of this queue, whose messages and subscriptions it takes over.
 * @param source Where messages come from: {@code local}, {@code listener}, or a name in <code>remotes</code>. A queue
 *     with {@code (none)} only receives outcomes or dead letters. The default is {@code local}. If nothing sets or
 *     uses {@code local}, and a bridge or queue uses the listener, queues created at runtime get {@code listener}.
 */
public record MessageQueueSettings(
        String name,

        @Pattern(
                regexp = "(?!\\$queue/|\\$q/).*",
                message = "must not begin with $queue/ or $q/, which are reserved for consumers")
        TopicFilter topicFilter,

        @Name("is_lastvalue") @DefaultValue("false") boolean lastValue,
        @DefaultValue("message.topic") @Nullable KeyExpression keyExpression,
        @Nullable KeyExpression priorityExpression,
        @Nullable ConsumerType consumers,
        @Quiet @DefaultValue("0") @Min(0) @Max(128) int groupLevels,

        @Name("data_retention_period") @DefaultValue("7d") @Min(1)
        Duration retention,

        @DefaultValue("random") DispatchStrategy dispatchStrategy,
        @DefaultValue("original") TopicForm topicForm,

        @Name("limits.max_message_count") @DefaultValue("infinity")
        long maxMessages,

        @Name("limits.max_message_bytes") @DefaultValue("infinity")
        long maxMessageBytes,

        @Quiet @Name("limits.max_group_message_count") @DefaultValue("infinity")
        long maxGroupMessages,

        @Quiet @DefaultValue("drop_oldest") StorageSettings.WhenFull whenFull,

        @DefaultValue("10") @Min(1) @Max(65_535) int consumerMaxInflight,
        @DefaultValue("100ms") @Min(1) Duration redispatchInterval,
        @DefaultValue("0") @Min(0) Duration ackTimeout,
        @Quiet @DefaultValue("0") @Min(0) Duration unsubscribeGrace,

        @DefaultValue("-1")
        @Min(-1)
        @Pattern(regexp = "-1|[1-9]\\d*", message = "must be -1 or an integer of at least 1")
        int maxDeliveries,

        @Pattern(regexp = NAME_PATTERN, message = NAME_RULE) @Nullable
        String deadLetterQueue,

        @DefaultValue("false") boolean deadLetterLimits,

        @Name("dead_letter_bytes") @DefaultValue("auto") @Min(0)
        long writtenDeadLetterBytes,

        @Pattern(regexp = NAME_PATTERN, message = NAME_RULE) @Nullable
        String outcomeQueue,

        @Pattern(regexp = NAME_PATTERN, message = NAME_RULE) @Nullable
        String renamedFrom,

        @Nullable String source) {

    /** Who consumes a queue. */
    public enum ConsumerType {
        WORKERS,
        DEVICES
    }

    /** How to choose the next subscriber among those with free capacity. */
    public enum DispatchStrategy {
        RANDOM,
        ROUND_ROBIN,
        /** The one with the fewest unacknowledged messages of this queue. */
        LEAST_INFLIGHT
    }

    /** The topic with which messages are delivered to subscribers. */
    public enum TopicForm {
        ORIGINAL,
        QUEUE
    }

    /** The source of a queue that no MQTT client can publish to. No remote can have this name. */
    public static final String NO_SOURCE = "(none)";

    static final String NAME_PATTERN = "[0-9A-Za-z][0-9A-Za-z._-]{0,255}";

    /** The pattern for user-chosen queue names. */
    public static final java.util.regex.Pattern NAME = java.util.regex.Pattern.compile(NAME_PATTERN);

    /** The naming rule, for error messages. */
    public static final String NAME_RULE =
            "names must begin with a letter or digit and consist of at most 256 letters, digits, '.', '_' and '-'";

    public MessageQueueSettings {
        // Only a last-value queue uses the key expression, so it must not affect the equality of other queues.
        keyExpression = lastValue ? keyExpression : null;
    }

    /** Whether a filter is reserved for consuming queues, so that no queue can use it. */
    public static boolean isOfListener(String filter) {
        return filter.startsWith("$queue/") || filter.startsWith("$q/");
    }

    public MessageQueueSettings named(String otherName, TopicFilter otherFilter) {
        return Records.copy(MessageQueueSettings.class, this, Map.of("name", otherName, "topicFilter", otherFilter));
    }

    /**
     * A copy that is a last-value queue if the existing queue is one. It is for a declaration that does not state the
     * type.
     */
    public MessageQueueSettings withTypeOf(MessageQueueSettings existing) {
        KeyExpression key = existing.keyExpression();
        return key == null
                ? this
                : Records.copy(MessageQueueSettings.class, this, Map.of("lastValue", true, "keyExpression", key));
    }

    public boolean hasAutomaticDeadLetterLimit() {
        return writtenDeadLetterBytes < 0;
    }

    /** The configured size limit of the dead letters or, with {@code auto}, the size that is always kept. */
    public long deadLetterBytes() {
        return StorageSettings.deadLetterBytes(writtenDeadLetterBytes);
    }

    public boolean servesDevices() {
        return consumers == ConsumerType.DEVICES;
    }

    /** Whether a backlog without consumers is unusual. Groups may belong to devices, whose absence is normal. */
    public boolean expectsConsumers() {
        return !hasGroups() || consumers == ConsumerType.WORKERS;
    }

    /** Whether it has the form of an outcome queue, which is a history that needs no consumer. */
    public boolean holdsOutcomes() {
        return !hasSource() && topicFilter.value().equals("#");
    }

    public boolean hasGroups() {
        return groupLevels > 0;
    }

    /** The group of a message with this topic; null if the queue has no groups. */
    public @Nullable String groupOf(String topic) {
        return hasGroups() ? MessageGroups.of(topic, groupLevels) : null;
    }

    public boolean waitsWhenFull() {
        return whenFull == StorageSettings.WhenFull.WAIT;
    }

    public boolean hasSource() {
        return !NO_SOURCE.equals(source);
    }

    public boolean hasRemoteSource() {
        String name = sourceName();
        return hasSource() && !name.equals(BrokerSettings.LOCAL) && !name.equals(BrokerSettings.LISTENER);
    }

    public String sourceName() {
        return source == null ? BrokerSettings.LOCAL : source;
    }

    public MessageQueueSettings withSource(String other) {
        return Records.copy(MessageQueueSettings.class, this, Map.of("source", other));
    }

    /** A copy with another name. */
    public MessageQueueSettings renamed(String otherName) {
        return Records.copy(MessageQueueSettings.class, this, Map.of("name", otherName, "renamedFrom", name));
    }

    /**
     * The group whose whole content a subscription filter selects. Null unless the filter names one group without
     * wildcards, and matches every topic of that group that the queue accepts.
     */
    public @Nullable String groupSelectedBy(String filter) {
        String group = groupOf(filter);
        if (group == null || group.contains("+") || group.contains("#")) {
            return null;
        }
        FilterLevels accepted = new FilterLevels(filterOf(group));
        boolean covered =
                new FilterLevels(topicFilter.value()).covers(accepted) && new FilterLevels(filter).covers(accepted);
        return covered ? group : null;
    }

    /** The queue's filter, with the group in place of its first levels. */
    public String filterOf(String group) {
        if (group.split("/", -1).length < groupLevels) {
            return group;
        }
        String first = MessageGroups.of(topicFilter.value(), groupLevels);
        return first.endsWith("#") ? group + "/#" : group + topicFilter.value().substring(first.length());
    }
}
