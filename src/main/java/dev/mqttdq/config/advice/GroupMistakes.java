package dev.mqttdq.config.advice;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.validation.ListenerRules;
import dev.mqttdq.config.validation.LoopFinder;
import dev.mqttdq.config.validation.PublishAccess;
import dev.mqttdq.config.validation.TopicPattern;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Warns if the groups of a queue do not fit its filter, the ACL rules, or the bridges that feed it. A <i>group</i> is
 * the messages whose topics share their first {@code group_levels} levels, usually those of one device.
 */
final class GroupMistakes {

    private GroupMistakes() {}

    /** Warns if all messages would form one group. The warning starts with a key of the queue. */
    static void warnOfLevels(MessageQueueSettings queue, ValidationReport findings) {
        String filter = queue.topicFilter().value();
        List<String> levels = levelsOf(filter);
        int literal =
                (int) levels.stream().takeWhile(level -> !isWildcard(level)).count();
        // If the filter has no +, a single group may be intended, to get a strict order.
        if (queue.hasGroups() && queue.groupLevels() <= literal && levels.contains("+")) {
            findings.warn(
                    "group_levels ends before the + of topic_filter, so all messages form one group; set group_levels = "
                            + (literal + 1));
        }
    }

    /** Warns if a device's own messages can enter its queue. The warning starts with a key of the queue. */
    static void warnOfOwnMessages(
            MessageQueueSettings queue, List<MessageQueuesSettings.Rule> rules, ValidationReport findings) {
        if (!queue.servesDevices()) {
            return;
        }
        FilterLevels stored = new FilterLevels(queue.topicFilter().value());
        for (int index = 0; index < rules.size(); index++) {
            MessageQueuesSettings.Rule rule = rules.get(index);
            if (!rule.publish() || rule.selectsNobody()) {
                continue;
            }
            if (!rule.allow()
                    && appliesToAll(rule)
                    && PublishAccess.topics(rule).anyMatch(denied -> denied.covers(stored))) {
                return;
            }
            if (rule.allow()
                    && rule.topics().stream().anyMatch(topic -> isForDevices(rule, topic) && overlaps(topic, queue))) {
                findings.warn("topic_filter matches topics that listener.rules[" + index
                        + "] lets a device publish to, so its own messages can enter its queue and hold up its commands;"
                        + " declare a queue for each command filter, or narrow that rule");
                return;
            }
        }
    }

    private static boolean appliesToAll(MessageQueuesSettings.Rule rule) {
        return rule.username() == null && (rule.clientId() == null || ClientPlaceholders.occurIn(rule.clientId()));
    }

    /**
     * Whether the rule seems to be for devices. A rule for a single client is assumed to be for an application that
     * sends commands, unless its topic names that client.
     */
    private static boolean isForDevices(MessageQueuesSettings.Rule rule, String topic) {
        return appliesToAll(rule)
                || ClientPlaceholders.occurIn(topic)
                || levelsOf(topic).stream()
                        .anyMatch(level -> level.equals(rule.username()) || level.equals(rule.clientId()));
    }

    static void warn(Configuration configuration, ValidationReport findings) {
        Collection<MessageQueueSettings> queues =
                configuration.queues().declared().values();
        List<MessageQueuesSettings.Rule> rules =
                configuration.queues().listener().rules();
        for (int index = 0; index < rules.size(); index++) {
            MessageQueuesSettings.Rule rule = rules.get(index);
            String key = "listener.rules[" + index + "] ";
            if (rule.allow() && !rule.publish()) {
                rule.topics().forEach(topic -> mistakeOf(topic, queues).ifPresent(text -> findings.warn(key + text)));
            }
        }
        for (MessageQueueSettings queue : queues) {
            configuration.bridges().values().stream()
                    .filter(bridge -> reorders(bridge, queue, configuration))
                    .forEach(bridge -> findings.warn("bridges." + bridge.name()
                            + " keeps the order only per topic, so it can reorder the messages of a group of queue "
                            + queue.name()
                            + "; set buffer_pool_size = 1 and pool_size = 1"));
        }
    }

    /**
     * Why the topic of an allow rule does not fit the queue that it names. Empty if it fits some queue, or concerns
     * none.
     */
    private static Optional<String> mistakeOf(String topic, Collection<MessageQueueSettings> queues) {
        String[] parts = topic.split("/", 3);
        if (parts.length < 2 || !parts[0].equals("$queue")) {
            return Optional.empty();
        }
        String filter = parts.length == 3 ? parts[2] : null;
        List<MessageQueueSettings> meant = queues.stream()
                .filter(queue -> queue.name().equals(parts[1])
                        || (parts[1].equals("+") && filter != null && queue.hasSource() && overlaps(filter, queue)))
                .toList();
        if (meant.isEmpty() || meant.stream().anyMatch(queue -> allowsReading(filter, queue))) {
            return meant.stream()
                    .flatMap(queue -> tooDeep(filter, queue).stream())
                    .findFirst();
        }
        MessageQueueSettings queue = meant.get(0);
        return Optional.of(
                "allows no subscription that queue " + queue.name() + " accepts; " + correction(filter, queue));
    }

    /**
     * A warning if the rule gives one client all topics below a {@code #}, but {@code group_levels} is so deep that
     * those topics form many groups.
     */
    private static Optional<String> tooDeep(@Nullable String filter, MessageQueueSettings queue) {
        List<String> rule = filter == null ? List.of() : levelsOf(filter);
        List<String> stored = levelsOf(queue.topicFilter().value());
        if (!rule.contains("#")
                || !stored.contains("#")
                || queue.groupLevels() < Math.max(rule.size(), stored.size())) {
            return Optional.empty();
        }
        return IntStream.range(0, rule.size())
                .filter(level -> ClientPlaceholders.occurIn(rule.get(level)))
                .boxed()
                .max(Integer::compare)
                .map(level -> "is for one device's topics, but group_levels of queue " + queue.name()
                        + " makes each of them its own group; set group_levels = " + (level + 1)
                        + ", or write a + for each further level of the group in the rule");
    }

    static boolean overlaps(String filter, MessageQueueSettings queue) {
        return new FilterLevels(ClientPlaceholders.forAnyClient(filter))
                .overlaps(new FilterLevels(queue.topicFilter().value()));
    }

    /**
     * Whether the rule allows a subscription that the queue accepts.
     *
     * @param filter the rule's levels after the queue's name; null if it has none
     */
    private static boolean allowsReading(@Nullable String filter, MessageQueueSettings queue) {
        if (filter == null) {
            return !queue.servesDevices();
        }
        List<String> stored = levelsOf(queue.topicFilter().value());
        List<String> allowed = levelsOf(filter);
        for (int i = 0; i < Math.min(stored.size(), allowed.size()); i++) {
            // A placeholder can match the queue's literal level, because some client may have that name.
            if (ClientPlaceholders.occurIn(allowed.get(i)) && !isWildcard(stored.get(i))) {
                allowed.set(i, stored.get(i));
            }
        }
        String subscription = queue.hasGroups()
                ? queue.filterOf(groupOf(allowed, queue))
                : queue.topicFilter().value();
        // Compare the full subscriptions, because after the queue's name a leading wildcard also matches a level that
        // starts with $.
        String prefix = "$queue/" + queue.name() + "/";
        return new FilterLevels(prefix + String.join("/", allowed)).covers(new FilterLevels(prefix + subscription));
    }

    /**
     * An example of a group that the rule is meant for: the first levels of the queue's filter, with the rule's levels
     * or a placeholder in place of wildcards.
     */
    private static String groupOf(List<String> rule, MessageQueueSettings queue) {
        List<String> stored = levelsOf(queue.topicFilter().value());
        int length = stored.contains("#") ? queue.groupLevels() : Math.min(queue.groupLevels(), stored.size());
        String placeholder =
                rule.stream().filter(ClientPlaceholders::occurIn).findFirst().orElse(ClientPlaceholders.USERNAME);
        List<String> group = new ArrayList<>();
        for (int i = 0; i < length; i++) {
            if (i < stored.size() && !isWildcard(stored.get(i))) {
                group.add(stored.get(i));
            } else if (i < rule.size() && !isWildcard(rule.get(i))) {
                group.add(rule.get(i));
            } else {
                group.add(placeholder);
            }
        }
        return String.join("/", group);
    }

    private static String correction(@Nullable String filter, MessageQueueSettings queue) {
        List<String> rule = filter == null ? List.of() : levelsOf(filter);
        List<String> stored = levelsOf(queue.topicFilter().value());
        int deviceLevels = 0;
        for (int i = 0; i < rule.size(); i++) {
            boolean fillsPlus = i < stored.size() && stored.get(i).equals("+") && !isWildcard(rule.get(i));
            if (fillsPlus || ClientPlaceholders.occurIn(rule.get(i))) {
                deviceLevels = i + 1;
            }
        }
        if (filter != null && overlaps(filter, queue) && deviceLevels > queue.groupLevels()) {
            return "to give each client its own group, set group_levels = " + deviceLevels + " on the queue";
        }
        String group = queue.hasGroups() ? "/" + queue.filterOf(groupOf(rule, queue)) : "";
        return "write \"$queue/" + queue.name() + Printable.of(group) + "\"";
    }

    private static boolean reorders(BridgeSettings bridge, MessageQueueSettings queue, Configuration configuration) {
        if (!queue.hasGroups()
                || !bridge.enable()
                || bridge.bufferPoolSize() == 1
                || !publishesToSource(bridge, queue, configuration)) {
            return false;
        }
        List<String> stored = levelsOf(queue.topicFilter().value());
        boolean severalTopicsPerGroup = stored.contains("#") || stored.lastIndexOf("+") >= queue.groupLevels();
        return severalTopicsPerGroup
                && bridge.filterTopic().all().stream()
                        .flatMap(filter ->
                                TopicPattern.of(filter.delivered()).through(bridge, Integer.MAX_VALUE).stream())
                        .anyMatch(published ->
                                !published.matching(queue.topicFilter()).isEmpty());
    }

    private static boolean publishesToSource(
            BridgeSettings bridge, MessageQueueSettings queue, Configuration configuration) {
        if (configuration.isListener(queue.sourceName())) {
            return ListenerRules.isListener(configuration, bridge.remote());
        }
        BrokerSettings source = configuration.broker(queue.sourceName());
        return source != null && LoopFinder.areOne(source, bridge.remote());
    }

    private static List<String> levelsOf(String filter) {
        return Arrays.asList(filter.split("/", -1));
    }

    private static boolean isWildcard(String level) {
        return level.equals("+") || level.equals("#");
    }
}
