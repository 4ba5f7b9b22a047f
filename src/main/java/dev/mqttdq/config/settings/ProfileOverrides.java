package dev.mqttdq.config.settings;

import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.message.Qos;
import jakarta.validation.constraints.Min;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Replaces single limits of a {@link Profile}, because they depend on the plan and change over time.
 *
 * @param maxQos Highest QoS that the provider accepts. Unset: the profile's value.
 * @param retain Whether the provider accepts retained messages; {@code auto} uses the profile's value.
 * @param will Whether the provider accepts a will message; {@code auto} uses the profile's value.
 * @param maxPayloadBytes Maximum payload size in bytes; 0 uses the profile's value.
 * @param maxTopicBytes Maximum topic length in bytes; 0 uses the profile's value.
 * @param maxTopicLevels Maximum number of topic levels; 0 uses the profile's value.
 * @param maxInflight Maximum in-flight messages per connection; 0 uses the profile's value.
 * @param maxInflightQos2 Maximum in-flight QoS 2 messages per connection; 0 uses the profile's value, which is 100 for
 *     EMQX.
 * @param maxPublishRate Maximum messages per second per connection; 0 uses the profile's value.
 * @param maxRetainedRate Maximum retained messages per second over all bridges; 0 uses the profile's value.
 */
public record ProfileOverrides(
        @Quiet @Nullable Qos maxQos,
        @Quiet @DefaultValue("auto") Switch retain,
        @Quiet @DefaultValue("auto") Switch will,
        @Quiet @DefaultValue("0") @Min(0) int maxPayloadBytes,
        @Quiet @DefaultValue("0") @Min(0) int maxTopicBytes,
        @Quiet @DefaultValue("0") @Min(0) int maxTopicLevels,
        @Quiet @DefaultValue("0") @Min(0) int maxInflight,
        @Quiet @DefaultValue("0") @Min(0) int maxInflightQos2,
        @Quiet @DefaultValue("0") @Min(0) int maxPublishRate,
        @Quiet @DefaultValue("0") @Min(0) int maxRetainedRate) {

    public static final ProfileOverrides NONE =
            new ProfileOverrides(null, Switch.AUTO, Switch.AUTO, 0, 0, 0, 0, 0, 0, 0);

    public Profile.Limits limitsOf(Profile profile) {
        Profile.Limits base = profile.limits();
        return new Profile.Limits(
                maxQos == null ? base.qos() : maxQos,
                or(retain, base.retained()),
                or(will, base.wills()),
                or(maxPayloadBytes, base.payload()),
                or(maxTopicBytes, base.topic()),
                or(maxTopicLevels, base.levels()),
                base.keepalive(),
                or(maxInflight, base.inflight()),
                or(maxInflightQos2, base.inflightQos2()),
                or(maxPublishRate, base.rate()));
    }

    int retainedRateOf(Profile profile) {
        return or(maxRetainedRate, profile.maxRetainedRate());
    }

    private static int or(int override, int base) {
        return override == 0 ? base : override;
    }

    private static boolean or(Switch override, boolean base) {
        return override == Switch.AUTO ? base : override == Switch.ON;
    }
}
