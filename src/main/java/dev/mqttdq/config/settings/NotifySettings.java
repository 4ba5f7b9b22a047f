package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.Syntax;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Status messages over MQTT, for sites that cannot be scraped.
 *
 * @param topic Topic of the retained status message; <code>${node}</code> is replaced by {@code node-name}.
 * @param at Brokers to publish to: names of remotes, or {@code local}. Empty disables status messages.
 * @param interval Seconds between status messages if nothing changes.
 * @param keepReport Whether each report is also retained on {@code <topic>/report}, where the will does not replace it.
 * @param stateTopic Topic of a retained message that says only whether this instance is connected, like mosquitto's
 *     {@code notification_topic}; <code>${node}</code> is replaced. It takes one more connection to each broker. Unset
 *     disables it.
 * @param statePayload Payloads on {@code state_topic}: {@code digits} for 1 and 0, or {@code words} for online and
 *     offline.
 * @param stateRemote A remote that {@code state_topic} follows: the state is offline while no bridge is connected to
 *     it.
 */
public record NotifySettings(
        @DefaultValue("mqtt-dq/${node}")
        @Pattern(regexp = "[^+#]+", message = "must be a topic, without the wildcards '+' and '#'")
        String topic,

        @DefaultValue @Syntax(Syntax.Kind.BROKER_NAMES) List<String> at,
        @Name("interval_s") @DefaultValue("60") @Min(1) Duration interval,

        @DefaultValue("false") boolean keepReport,

        @Pattern(regexp = "[^+#]*", message = "must be a topic, without the wildcards '+' and '#'") @Nullable
        String stateTopic,

        @DefaultValue("digits") StatePayload statePayload,
        @Quiet @Nullable String stateRemote) {

    /** Appended to the status topic for the copy of the last report. */
    public static final String REPORT_SUFFIX = "/report";

    public enum StatePayload {
        DIGITS,
        WORDS;

        public String of(boolean online) {
            if (this == DIGITS) {
                return online ? "1" : "0";
            }
            return online ? "online" : "offline";
        }
    }

    /** The topic of one instance. */
    public String topicOf(String node) {
        return replaced(topic, node);
    }

    /** Null if {@link #stateTopic} is not set. */
    public @Nullable String stateTopicOf(String node) {
        return stateTopic == null ? null : replaced(stateTopic, node);
    }

    /**
     * Replaces the node placeholder. Only the default and a value from a variable still contain it here, because it was
     * replaced in written values when the configuration was read.
     */
    private static String replaced(String topic, String node) {
        return SitePlaceholders.fitsTopic(node) ? topic.replace(SitePlaceholders.NODE, node) : topic;
    }
}
