package dev.mqttdq.api.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.Printable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The fields by which a line of an export names where it comes from. Each is absent in an export before 0.16.0. */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
record ExportOrigin(
        @Nullable String site,
        @Nullable String bridge,
        @Nullable String queue,
        @Nullable String remoteTopic) {

    static final ExportOrigin UNKNOWN = new ExportOrigin(null, null, null, null);

    static ExportOrigin of(JsonNode line) {
        return new ExportOrigin(
                line.path("site").stringValue(null),
                line.path("bridge").stringValue(null),
                line.path("queue").stringValue(null),
                line.path("remote_topic").stringValue(null));
    }

    /** The origin of each source topic of a bridge. */
    static Function<String, ExportOrigin> ofBridge(Configuration configuration, String name) {
        BridgeSettings bridge = configuration.bridges().get(name);
        return topic -> new ExportOrigin(configuration.nodeName(), name, null, remoteTopic(bridge, topic));
    }

    static Function<String, ExportOrigin> ofQueue(Configuration configuration, String name) {
        return topic -> new ExportOrigin(configuration.nodeName(), null, name, null);
    }

    /**
     * The topic under which the bridge would publish this source topic. Null without a bridge, or if its
     * {@code remote_topic} has no result for this topic.
     */
    static @Nullable String remoteTopic(@Nullable BridgeSettings bridge, String topic) {
        return bridge == null || bridge.remoteTopicProblem(topic) != null ? null : bridge.remoteTopic(topic);
    }

    /** Describes the origin, such as "bridge to-cloud at site-1"; null if it is unknown. */
    @Nullable
    String describe() {
        if (site == null || (bridge == null && queue == null)) {
            return null;
        }
        return Printable.of((bridge == null ? "queue " + queue : "bridge " + bridge) + " at " + site);
    }
}
