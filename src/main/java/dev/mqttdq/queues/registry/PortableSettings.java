package dev.mqttdq.queues.registry;

import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import java.util.Map;

/**
 * Queue settings as the registry and other instances receive them. An automatic {@code dead_letter_bytes} is omitted:
 * it is the default, and 0.14.0 would refuse the word during a rolling upgrade.
 */
public final class PortableSettings {

    private PortableSettings() {}

    public static Map<String, Object> of(MessageQueueSettings queue) {
        Map<String, Object> tree = EffectiveConfiguration.queue(queue, Map.of());
        omitAutomaticLimit(tree);
        return tree;
    }

    public static Map<String, Object> of(Options options) {
        Map<String, Object> tree = EffectiveConfiguration.options(options);
        omitAutomaticLimit(tree);
        return tree;
    }

    private static void omitAutomaticLimit(Object value) {
        if (value instanceof Map<?, ?> tree) {
            tree.remove("dead_letter_bytes", "auto");
            tree.values().forEach(PortableSettings::omitAutomaticLimit);
        }
    }
}
