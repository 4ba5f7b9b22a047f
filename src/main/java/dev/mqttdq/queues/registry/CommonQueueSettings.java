package dev.mqttdq.queues.registry;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.BrokerReferences;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.validation.SourceRules;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.LocalSubscription.Instance;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.message.Printable;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings that a queue takes from outside its own definition.
 *
 * @param source the broker or listener from which the queue receives; null if the queue cannot subscribe at the remote
 *     that it names
 * @param instance this instance's node name, and its share group in a cluster
 * @param publisher the properties that identify a message's publisher
 * @param problem what is wrong with the source of a queue that was created at runtime
 * @param written which retention settings the configuration file states explicitly for this queue
 */
public record CommonQueueSettings(
        @Nullable BrokerSettings source,
        Instance instance,
        Publisher publisher,
        @Nullable String problem,
        Retention.Written written) {

    public CommonQueueSettings {
        // Keep only the settings that matter for subscribing. A queue never publishes to its source, and would
        // otherwise reconnect when a setting for publishing changes.
        source = source == null ? null : source.forSubscribing();
    }

    public static CommonQueueSettings of(Configuration configuration, QueueDefinition queue) {
        String name = queue.settings().sourceName();
        Optional<String> problem = SourceRules.problem(configuration, queue.settings(), queue.declared());
        BrokerSettings broker = problem.isEmpty() ? configuration.broker(name) : null;
        ClusterSettings cluster = configuration.cluster();
        return new CommonQueueSettings(
                configuration.isListener(name) || !queue.settings().hasSource() ? BrokerReferences.LISTENER : broker,
                new Instance(configuration.nodeName(), cluster.enabled() ? cluster.shareGroup() : null),
                new Publisher(
                        configuration.queues().fromProperty(),
                        configuration.queues().usernameProperty()),
                problem.map(rule -> "its source '" + Printable.of(name) + "' " + rule)
                        .orElse(null),
                Retention.Written.of(configuration, queue.name()));
    }

    /** Whether a queue can change from these settings to the others without reconnecting. */
    public boolean subscribesLike(CommonQueueSettings other) {
        return equals(new CommonQueueSettings(other.source, other.instance, other.publisher, other.problem, written));
    }

    /**
     * The broker session of a queue. Each queue has its own share group, because otherwise queues and bridges with the
     * same filter would split the messages between them. The group is the same on all instances, and has no forbidden
     * characters (MQTT 5.0 section 4.8.2).
     */
    public LocalSubscription subscription(QueueDefinition definition, SessionStore sessions) {
        Selection wanted = Selection.of(definition.settings().topicFilter());
        if (source == null || source.isListener() || !definition.settings().hasSource()) {
            // This also covers a queue without a source. The listener routes nothing to it, but it still delivers its
            // backlog.
            LocalSubscription listener = LocalSubscription.ofListener(
                    ListenerSources.nameOfQueue(definition.name()), BrokerReferences.LISTENER, wanted);
            if (!definition.settings().hasSource()) {
                // It must not receive anything from a former session either.
                return listener;
            }
            return listener.succeeding(sessions.ownersOf(definition.id()), sessions);
        }
        String name =
                URLEncoder.encode(definition.name(), StandardCharsets.UTF_8).replace("+", "%20");
        LocalSubscription named = LocalSubscription.of(
                "queue." + definition.name() + "." + definition.id(),
                null,
                source,
                wanted,
                new Instance(
                        instance.node(), instance.shareGroup() == null ? null : instance.shareGroup() + "." + name),
                sessions);
        return named.orKnownBy(definition.id(), sessions);
    }
}
