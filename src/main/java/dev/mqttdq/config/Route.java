package dev.mqttdq.config;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicTemplate;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The route of a message through one bridge, computed from the configuration without network access.
 *
 * @param enabled whether the bridge runs; a disabled one receives nothing
 * @param source the broker that the bridge subscribes to
 * @param filter the filter that the message matches
 * @param excludedBy the filter that excludes it nevertheless; null if there is none
 * @param partition the partition that stores the message
 * @param connector the connection that sends it
 * @param remoteTopic its topic at the remote
 * @param deliverable whether that topic is valid in MQTT; if not, the message becomes a dead letter
 * @param problem why it is not deliverable; absent if it is
 * @param batchTopic the topic of the batch in which it is sent or, with unbatch, received; absent without batching
 */
@JsonNaming(SnakeCaseStrategy.class)
public record Route(
        String bridge,
        @JsonProperty("enable") boolean enabled,
        String source,
        String filter,
        @Nullable String excludedBy,
        int partition,
        int connector,
        String remote,
        String server,
        String remoteTopic,
        boolean deliverable,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String problem,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String batchTopic) {

    /**
     * The routes of a message with this topic: one for each bridge that subscribes to it at that broker, sorted by
     * name.
     *
     * @param broker where it is published: {@code local}, {@code listener}, or a remote
     * @throws IllegalArgumentException if the topic is not a valid topic name (MQTT 5.0 section 4.7.3)
     */
    public static List<Route> of(Configuration configuration, String topic, String broker) {
        if (configuration.broker(broker) == null && !configuration.isListener(broker)) {
            throw new IllegalArgumentException(
                    "Unknown broker '" + Printable.of(broker) + "': use local or the name of a remote");
        }
        requireTopicName(topic);
        return configuration.bridges().values().stream()
                .filter(bridge -> bridge.source().name().equals(broker))
                .flatMap(bridge -> first(bridge.filterTopic(), onWire(bridge, topic)).stream()
                        .map(filter -> of(configuration, bridge, filter, topic)))
                .toList();
    }

    /** @throws IllegalArgumentException if the topic is not a valid topic name (MQTT 5.0 section 4.7.3) */
    public static void requireTopicName(String topic) {
        if (topic.isEmpty() || topic.indexOf('+') >= 0 || topic.indexOf('#') >= 0 || topic.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(
                    "Invalid topic '" + Printable.of(topic) + "': it must not be empty or contain + or #");
        }
    }

    /**
     * Why the template cannot turn this topic into a valid remote topic; null if it can.
     *
     * @param topic the source topic, after {@code strip_prefix} was removed
     */
    public static @Nullable String problemOf(TopicTemplate template, String topic) {
        String missingLevel = template.problemWith(topic);
        if (missingLevel != null) {
            return missingLevel;
        }
        int bytes = template.apply(topic).getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0) {
            return "its remote topic is empty";
        }
        return bytes > TopicFilter.MAX_BYTES ? "its remote topic is too long" : null;
    }

    public static List<Route> of(Configuration configuration, String topic, List<String> sources) {
        return sources.stream()
                .flatMap(source -> of(configuration, topic, source).stream())
                .toList();
    }

    /**
     * The topic that the source broker sees. With {@code unbatch}, that is the topic of the batch which carries the
     * message: the longest prefix of the message's topic that matches the bridge's filter.
     */
    private static String onWire(BridgeSettings bridge, String topic) {
        for (int end = topic.lastIndexOf('/'); bridge.unbatch() && end > 0; end = topic.lastIndexOf('/', end - 1)) {
            if (bridge.filterTopic().matches(topic.substring(0, end))) {
                return topic.substring(0, end);
            }
        }
        return topic;
    }

    private static Optional<String> first(TopicFilters filters, String topic) {
        return filters.all().stream()
                .filter(filter -> filter.delivers(topic))
                .map(TopicFilter::value)
                .findFirst();
    }

    private static Route of(Configuration configuration, BridgeSettings bridge, String filter, String topic) {
        int partition = OrderKey.partition(topic, bridge.bufferPoolSize());
        String onWire = onWire(bridge, topic);
        String remoteTopic = bridge.remoteTopic(topic);
        String problem = problemOf(bridge.remoteTopic(), bridge.stripped(topic));
        if (bridge.unbatch() && onWire.equals(topic)) {
            // The given topic is that of a batch, so show the remote topic as a filter for all messages in it.
            List<String> all = bridge.remoteTopics(topic + "/#");
            remoteTopic = all.get(all.size() - 1);
            problem = null;
        }
        return new Route(
                bridge.name(),
                bridge.enable(),
                bridge.source().name(),
                filter,
                first(bridge.excluded(), topic)
                        .or(() -> first(bridge.excluded(), onWire))
                        .orElse(null),
                partition,
                partition % bridge.poolSize(),
                bridge.remote().name(),
                configuration.shown(
                        bridge.remote().key() + ".server", bridge.remote().server()),
                configuration.shown("bridges." + bridge.name() + ".remote_topic", remoteTopic),
                problem == null,
                problem,
                bridge.unbatch() ? onWire : shownBatchTopic(configuration, bridge));
    }

    private static @Nullable String shownBatchTopic(Configuration configuration, BridgeSettings bridge) {
        String topic = bridge.batch().topic();
        return topic == null ? null : configuration.shown("bridges." + bridge.name() + ".batch.topic", topic);
    }
}
