package dev.mqttdq.queues;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.ClusterSettings;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.ingress.session.LocalSubscription;
import dev.mqttdq.ingress.session.LocalSubscription.Instance;
import dev.mqttdq.ingress.session.Selection;
import dev.mqttdq.ingress.session.SessionStore;
import dev.mqttdq.key.Publisher;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * What the configuration says of all queues alike.
 *
 * @param instance this one, alone or one of several that share the local messages
 * @param publisher where it says who published a message
 */
record CommonQueueSettings(BrokerSettings local, Instance instance, Publisher publisher) {

    static CommonQueueSettings of(Configuration configuration) {
        ClusterSettings cluster = configuration.cluster();
        return new CommonQueueSettings(
                configuration.local(),
                new Instance(configuration.nodeName(), cluster.enabled() ? cluster.shareGroup() : null),
                new Publisher(
                        configuration.queues().fromProperty(),
                        configuration.queues().usernameProperty()));
    }

    /**
     * The session of a queue at the local broker. Each queue has a share group of its own: two that have the same filter, or a
     * queue and a bridge, would else share what each of them is to get. It is the same at all instances, and has none of the
     * characters that a group must not have (MQTT 5.0 section 4.8.2).
     */
    LocalSubscription subscription(QueueDefinition definition, SessionStore sessions) {
        String name =
                URLEncoder.encode(definition.name(), StandardCharsets.UTF_8).replace("+", "%20");
        LocalSubscription named = LocalSubscription.of(
                "queue." + definition.name() + "." + definition.id(),
                null,
                local,
                Selection.of(definition.settings().topicFilter()),
                new Instance(
                        instance.node(), instance.shareGroup() == null ? null : instance.shareGroup() + "." + name),
                sessions);
        return named.orKnownBy("." + definition.id(), sessions);
    }
}
