package dev.mqttdq.config.settings;

import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Periodic end-to-end verification.
 *
 * @param topics Source topics of the probe messages. Each is verified through every enabled bridge that forwards it.
 *     Empty disables the canary.
 * @param interval Seconds between runs.
 * @param timeout Timeout of each run, in seconds.
 */
public record CanarySettings(
        @DefaultValue @Pattern(regexp = "[^+#]*", message = "must be a list of topics without wildcards")
        List<String> topics,

        @Name("interval_s") @DefaultValue("300") @Min(1) Duration interval,

        @Name("timeout_s") @DefaultValue("30") @Min(1) @Max(45)
        Duration timeout) {}
