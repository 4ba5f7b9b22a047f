package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a client subscribes to: {@code $queue/<name>}, {@code $queue/<name>/<filter>}, {@code $share/<name>/<filter>},
 * or the deprecated {@code $q/<filter>}, which means the queue {@code /<filter>}.
 *
 * @param topic the whole topic filter of the SUBSCRIBE
 * @param filter the filter that the queue must have, or one that selects a group; null for any
 * @param shared whether the topic has the {@code $share/…} form. Client libraries match incoming messages against its
 *     filter part, so messages keep their original topics. That filter may be wider than the queue's.
 */
public record QueueTopic(
        String topic, String name, @Nullable TopicFilter filter, boolean shared) {

    /**
     * What a subscription can read. The ACL decides on each separately, because the queue's settings may change while
     * the client is subscribed.
     */
    public enum Scope {
        /** A queue without groups. */
        UNGROUPED,
        ALL_GROUPS,
        ONE_GROUP
    }

    /** What a subscription reads from one queue. The group is null unless the scope is {@code ONE_GROUP}. */
    public record Target(Scope scope, @Nullable String group) {}

    /** Empty if the topic has none of these forms, or an invalid name or filter. */
    public static Optional<QueueTopic> parse(String topic) {
        if (topic.startsWith("$q/")) {
            String filter = topic.substring("$q/".length());
            return withFilter(topic, "/" + filter, filter, false);
        }
        String[] parts = topic.split("/", 3);
        if (parts.length < 2 || !MessageQueueSettings.NAME.matcher(parts[1]).matches()) {
            return Optional.empty();
        }
        boolean hasFilter = parts.length == 3;
        if (parts[0].equals("$queue") && !hasFilter) {
            return Optional.of(new QueueTopic(topic, parts[1], null, false));
        }
        if (parts[0].equals("$queue")) {
            return withFilter(topic, parts[1], parts[2], false);
        }
        if (parts[0].equals("$share") && hasFilter) {
            return withFilter(topic, parts[1], parts[2], true);
        }
        return Optional.empty();
    }

    /**
     * Converts an ordinary filter, which names no queue, into a subscription to this queue. It uses the
     * {@code $share/…} form, because that also delivers messages with their original topics.
     */
    public static Optional<QueueTopic> ofPlain(String queue, String filter) {
        return parse("$share/" + queue + "/" + filter);
    }

    private static Optional<QueueTopic> withFilter(String topic, String name, String filter, boolean shared) {
        if (!valid(filter)) {
            return Optional.empty();
        }
        return Optional.of(new QueueTopic(topic, name, new TopicFilter(filter), shared));
    }

    /** The topic that the ACL must allow for the whole queue. */
    public String aclTopic() {
        return shared ? "$queue/" + name : topic;
    }

    /** The groups that the subscription may reach, as a filter for the ACL. */
    public String aclGroups() {
        if (filter == null) {
            return topic + "/#";
        }
        return shared ? "$queue/" + name + "/" + filter.value() : topic;
    }

    /** What this subscription reads from a queue with these settings; empty if its filter does not fit the queue. */
    public Optional<Target> targetIn(MessageQueueSettings queue) {
        // A queue for devices cannot be read as a whole, because such a consumer would take the commands of absent
        // devices.
        if (selectsAllOf(queue) && !queue.servesDevices()) {
            return Optional.of(new Target(queue.hasGroups() ? Scope.ALL_GROUPS : Scope.UNGROUPED, null));
        }
        return Optional.ofNullable(filter)
                .map(own -> queue.groupSelectedBy(own.value()))
                .map(group -> new Target(Scope.ONE_GROUP, group));
    }

    /**
     * If this subscription's filter matches at least a part of one group, returns the subscription to that whole group;
     * otherwise empty.
     */
    public Optional<QueueTopic> wholeGroupIn(MessageQueueSettings queue) {
        return Optional.ofNullable(filter)
                .filter(own -> overlaps(queue))
                .map(own -> queue.groupOf(own.value()))
                .flatMap(group -> ofPlain(name, queue.filterOf(group)))
                .filter(whole -> whole.targetIn(queue).isPresent());
    }

    public boolean selectsAllOf(MessageQueueSettings queue) {
        return filter == null
                || filter.equals(queue.topicFilter())
                || shared && covers(filter, queue.topicFilter().value());
    }

    /** Whether its filter matches any topic that the queue stores. */
    public boolean overlaps(MessageQueueSettings queue) {
        return filter == null
                || new FilterLevels(filter.value())
                        .overlaps(new FilterLevels(queue.topicFilter().value()));
    }

    private static boolean covers(TopicFilter wide, String narrow) {
        return new FilterLevels(wide.value()).covers(new FilterLevels(narrow));
    }

    /** The delivery topic that matches this subscription, for a message with this original topic. */
    public String matching(String original) {
        if (shared) {
            return original;
        }
        return filter == null
                ? topic
                : topic.substring(0, topic.length() - filter.value().length()) + original;
    }

    /**
     * Whether a queue may have this filter. MQTT advises against control characters, and they have no place in a log.
     */
    private static boolean valid(String filter) {
        return TopicFilter.problemOf(filter).isEmpty()
                && !MessageQueueSettings.isOfListener(filter)
                && filter.chars().noneMatch(Character::isISOControl);
    }
}
