package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The dependencies that all queues of this instance share. */
record QueueContext(
        QueueRegistry registry,
        QueueStores stores,
        SessionStore sessions,
        Subscriptions subscriptions,
        Instances instances,
        Flows flows,
        LongSupplier nanoTime,
        InstantSource clock,
        Network network) {

    /** The settings of the queue that has this name, or had it before a rename. */
    Optional<MessageQueueSettings> settingsOf(String name) {
        return registry.serving(name).map(QueueDefinition::settings);
    }
}
