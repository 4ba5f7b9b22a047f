package dev.mqttdq.queues.registry;

import dev.mqttdq.config.settings.MessageQueueSettings;

/**
 * The settings and identity of a queue.
 *
 * @param id unique across queues of the same name, so that a recreated queue inherits neither messages nor a broker
 *     session
 * @param declared whether the configuration declares it, so that REST cannot delete or change it
 */
public record QueueDefinition(MessageQueueSettings settings, String id, boolean declared) {

    public String name() {
        return settings.name();
    }
}
