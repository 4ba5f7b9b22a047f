package dev.mqttdq.queues.registry;

import dev.mqttdq.config.settings.MessageQueueSettings;
import java.util.Optional;

/** Shortcuts for tests of code that uses a {@link QueueRegistry}. */
public final class Registries {

    private Registries() {}

    public static QueueDefinition create(QueueRegistry registry, MessageQueueSettings settings) {
        return registry.createAll(additions -> additions.add(settings, count -> Optional.empty()))
                .get(0);
    }
}
