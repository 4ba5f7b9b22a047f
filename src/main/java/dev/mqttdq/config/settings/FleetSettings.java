package dev.mqttdq.config.settings;

import dev.mqttdq.message.TopicFilter;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Monitoring of other sites through their status messages.
 *
 * @param source Broker to which the sites publish their status: the name of a remote, or {@code local}. Unset disables
 *     the fleet view.
 * @param topic Filter that matches the sites' {@code notify.topic}. The levels matched by {@code +} are a site's name.
 * @param staleAfter Seconds without a report after which an online site is stale. Keep it above the sites'
 *     {@code notify.interval_s}.
 * @param maxSites Maximum number of sites. Reports of further sites are skipped and counted.
 */
public record FleetSettings(
        @Nullable String source,

        @DefaultValue("mqtt-dq/+")
        @Pattern(regexp = "[^#]*\\+[^#]*", message = "must have '+' for the site's name, and no '#', as in mqtt-dq/+")
        TopicFilter topic,

        @Name("stale_after_s") @DefaultValue("300") @Min(1) Duration staleAfter,
        @DefaultValue("5000") @Min(1) @Max(20_000) int maxSites) {

    public static final FleetSettings OFF =
            new FleetSettings(null, new TopicFilter("mqtt-dq/+"), Duration.ofMinutes(5), 5_000);
}
