package dev.mqttdq.ingress.session;

import dev.mqttdq.config.value.Records;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Gives the messages that waited under a site's former name the topic of its new name, so that the bridge's filters and
 * {@code strip_prefix} apply to them.
 *
 * @param successors the configured filter for each stored one that differs from it only by the name
 */
record RenamedTopics(Map<TopicFilter, TopicFilter> successors) {

    static RenamedTopics of(Collection<String> sessions, LocalSubscription subscription, SessionStore store) {
        Map<TopicFilter, TopicFilter> successors = new LinkedHashMap<>();
        for (String key : sessions) {
            for (TopicFilter stored :
                    LocalSubscription.withoutShareGroup(store.filters(key)).all()) {
                if (!subscription.filters().contains(stored)) {
                    subscription.filters().stream()
                            .filter(filter -> store.owners().differByName(key, stored.value(), filter.value()))
                            .findFirst()
                            .ifPresent(filter -> successors.put(stored.delivered(), filter.delivered()));
                }
            }
        }
        return new RenamedTopics(successors);
    }

    String rename(String topic) {
        return successors.entrySet().stream()
                .filter(pair -> pair.getKey().matches(topic))
                .findFirst()
                .map(pair -> rename(topic, pair.getKey(), pair.getValue()))
                .orElse(topic);
    }

    /** Fills the wildcards of the new filter with the levels that those of the former one match. */
    private static String rename(String topic, TopicFilter from, TopicFilter to) {
        String[] pattern = from.value().split("/", -1);
        String[] levels = topic.split("/", pattern.length);
        Iterator<String> matched = IntStream.range(0, levels.length)
                .filter(i -> isWildcard(pattern[i]))
                .mapToObj(i -> levels[i])
                .iterator();
        List<String> renamed = new ArrayList<>();
        for (String level : to.value().split("/", -1)) {
            if (!isWildcard(level)) {
                renamed.add(level);
            } else if (matched.hasNext()) {
                renamed.add(matched.next());
            }
        }
        return String.join("/", renamed);
    }

    private static boolean isWildcard(String level) {
        return level.equals("+") || level.equals("#");
    }

    MessageListener before(MessageListener next) {
        return successors.isEmpty() ? next : next.mapping(this::rename);
    }

    private InboundPublish rename(InboundPublish publish) {
        String topic = rename(publish.topic());
        return topic.equals(publish.topic())
                ? publish
                : Records.copy(InboundPublish.class, publish, Map.of("topic", topic));
    }
}
