package dev.mqttdq.queues.dispatch;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a client subscribes to: {@code $queue/<name>}, {@code $queue/<name>/<filter>}, {@code $share/<name>/<filter>},
 * or the deprecated {@code $q/<filter>}, which means the queue {@code /<filter>}.
 *
 * @param topic the whole topic filter of the SUBSCRIBE
 * @param filter the filter that the queue must have; null for any
 * @param shared whether it has the form of a shared subscription. Clients dispatch by its filter, which may be wider
 *     than the queue's.
 */
public record QueueTopic(
        String topic, String name, @Nullable TopicFilter filter, boolean shared) {

    private static final Pattern FORMS =
            Pattern.compile("\\$queue/([^/]*)(?:/(.*))?|\\$q/(.*)|\\$share/([^/]*)/(.*)", Pattern.DOTALL);

    /** Empty if the topic has none of these forms, or an invalid name or filter. */
    public static Optional<QueueTopic> parse(String topic) {
        Matcher parts = FORMS.matcher(topic);
        if (!parts.matches()) {
            return Optional.empty();
        }
        boolean deprecated = parts.group(3) != null;
        boolean shared = parts.group(4) != null;
        String name = deprecated ? "/" + parts.group(3) : parts.group(shared ? 4 : 1);
        String filter = parts.group(deprecated ? 3 : shared ? 5 : 2);
        if (!(deprecated || MessageQueueSettings.NAME.matcher(name).matches()) || !(filter == null || valid(filter))) {
            return Optional.empty();
        }
        return Optional.of(new QueueTopic(topic, name, filter == null ? null : new TopicFilter(filter), shared));
    }

    /** The topic to check against the ACL. */
    public String ruled() {
        return shared ? "$queue/" + name : topic;
    }

    /** Whether a queue with this filter satisfies the subscription. */
    public boolean fits(TopicFilter queue) {
        return filter == null
                || filter.equals(queue)
                || shared && new FilterLevels(filter.value()).covers(new FilterLevels(queue.value()));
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
