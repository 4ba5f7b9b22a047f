package dev.mqttdq.config;

import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Status messages over MQTT, for sites that cannot be scraped.
 *
 * @param topic Topic of the retained status message; <code>${node}</code> is replaced by {@code node-name}.
 * @param at Brokers to publish to: names of remotes, or {@code local}. Empty disables status messages.
 * @param interval Seconds between status messages if nothing changes.
 */
public record NotifySettings(
        @DefaultValue("mqtt-dq/${node}")
        @Pattern(regexp = "[^+#]+", message = "must be a topic, without the wildcards '+' and '#'")
        String topic,

        @DefaultValue List<String> at,
        @Name("interval_s") @DefaultValue("60") @Min(1) Duration interval) {

    public static final NotifySettings NOBODY = new NotifySettings("mqtt-dq/${node}", List.of(), Duration.ofMinutes(1));

    /** The topic of one instance. */
    public String topicOf(String node) {
        return topic.replace("${node}", node);
    }
}
