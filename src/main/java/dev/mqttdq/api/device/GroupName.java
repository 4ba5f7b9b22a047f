package dev.mqttdq.api.device;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.MessageGroups;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The message group that a request names. A group is the messages whose topics share their first {@code group_levels}
 * levels.
 *
 * @param filter matches exactly the topics of the group
 */
record GroupName(String value, TopicFilter filter) {

    /**
     * Parses and validates the name of a group. It also accepts just the one level in which the queue's groups differ,
     * such as {@code pump-3} for {@code devices/+}.
     */
    static GroupName of(String given, MessageQueueSettings queue) {
        if (!queue.hasGroups()) {
            throw badRequest("The queue has no groups; set group_levels");
        }
        TopicFilter pattern = pattern(queue);
        String name = given;
        if (!given.contains("/") && pattern.value().matches("[^+#]*[+#][^+#]*") && !pattern.matches(given)) {
            name = pattern.value().replace('#', '+').replace("+", given);
        }
        int levels = name.split("/", -1).length;
        // A topic with fewer levels than group_levels forms a group by itself, without the topics below it.
        String filter = levels < queue.groupLevels() ? name : name + "/#";
        if (levels > queue.groupLevels()
                || name.contains("+")
                || name.contains("#")
                || TopicFilter.problemOf(filter).isPresent()) {
            throw badRequest(
                    "group must be the first " + queue.groupLevels() + " levels of a topic, without wildcards");
        }
        return new GroupName(name, new TopicFilter(filter));
    }

    /**
     * The level of the group's name that identifies the device: the last in which the queue's groups differ. Null if
     * the queue is consumed by workers, and not by devices.
     */
    @Nullable
    String device(MessageQueueSettings queue) {
        if (queue.expectsConsumers()) {
            return null;
        }
        String[] levels = value.split("/", -1);
        int wildcard = List.of(pattern(queue).value().split("/", -1)).lastIndexOf("+");
        return levels[wildcard < 0 ? levels.length - 1 : Math.min(wildcard, levels.length - 1)];
    }

    /** A filter that matches the names of all groups that the queue's {@code topic_filter} can produce. */
    static TopicFilter pattern(MessageQueueSettings queue) {
        return new TopicFilter(MessageGroups.of(queue.topicFilter().delivered().value(), queue.groupLevels()));
    }
}
