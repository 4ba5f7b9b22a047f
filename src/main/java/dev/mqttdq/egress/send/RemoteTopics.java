package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Decides whether a bridge's settings give a message a valid topic at the remote. */
public final class RemoteTopics {

    private RemoteTopics() {}

    /** Whether the bridge can send the messages of this source topic. */
    public static boolean fits(BridgeSettings settings, String topic) {
        // A provider does not see the topics inside a batch.
        Profile profile =
                settings.batch().isEnabled() ? null : settings.remote().profile();
        return defect(settings, topic, settings.remoteTopic(topic), profile) == null;
    }

    /** Null if the remote topic is valid. */
    static @Nullable String defect(
            BridgeSettings settings, String sourceTopic, String remoteTopic, @Nullable Profile profile) {
        String missingLevel = settings.remoteTopicProblem(sourceTopic);
        if (missingLevel != null) {
            return missingLevel;
        }
        int bytes = OutboundPublish.utf8Length(remoteTopic);
        if (bytes > TopicFilter.MAX_BYTES) {
            return "its remote topic is " + bytes + " bytes long";
        }
        if (remoteTopic.isEmpty() || !isPublishable(remoteTopic, bytes)) {
            return "its remote topic is not a valid topic name";
        }
        if (profile == null) {
            return null;
        }
        return profile.refuses(remoteTopic, settings.remote().profileLimits().limitsOf(profile))
                .map(why -> "its remote topic is not allowed: " + why)
                .orElse(null);
    }

    private static boolean isPublishable(String topic, int topicBytes) {
        return topic.indexOf('\0') < 0
                && topic.indexOf('#') < 0
                && topic.indexOf('+') < 0
                && (topicBytes == topic.length()
                        || StandardCharsets.UTF_8.newEncoder().canEncode(topic));
    }
}
