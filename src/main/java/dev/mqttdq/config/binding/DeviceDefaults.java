package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.MessageGroups;
import dev.mqttdq.message.TopicFilter;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The default values of a queue with {@code consumers = devices}. */
final class DeviceDefaults {

    private DeviceDefaults() {}

    /**
     * The default of a setting, as it would be written; null if it has no other default for devices.
     *
     * @param values the section's earlier settings, by key
     */
    static @Nullable String of(Setting setting, Map<String, Object> values) {
        if (values.get("consumers") != MessageQueueSettings.ConsumerType.DEVICES
                || !(values.get("topic_filter") instanceof TopicFilter filter)) {
            return null;
        }
        return switch (setting.key()) {
            case "group_levels" -> Integer.toString(MessageGroups.levelsToWildcard(filter.value()));
            case "ack_timeout" -> "60s";
            case "max_deliveries" -> "10";
            default -> null;
        };
    }
}
