package dev.mqttdq.listener.publish;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.key.KeyEvaluationException;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import dev.mqttdq.queues.registry.QueueDefinition;
import dev.mqttdq.queues.registry.QueueRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Routes by the active configuration and the queue registry, not by what is running. A bridge that is starting, being
 * rebuilt or owned by a peer therefore never misses a message. Confined to the listener's thread.
 */
public final class ConfiguredRouting implements Routing {

    /**
     * A placeholder destination that is used until the queue registry is loaded. No queue can have this name, so it is
     * never available, and messages wait until their real destinations are known.
     */
    private static final Destination UNKNOWN_QUEUES = new Destination(Destination.Kind.QUEUE, "registry (not loaded)");

    private final Supplier<Configuration> configurations;
    private final QueueRegistry registry;
    private final ListenerSources sources;
    private final Instances instances;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Map<Destination, Forwarder> forwarders = new HashMap<>();
    private volatile Table table;

    private record Table(
            Configuration configuration,
            Map<String, QueueDefinition> queues,
            Switch queuesEnabled,
            Map<Destination, Selection> selections,
            List<TopicFilters> configuredFilters,
            boolean hasLocalBroker) {

        static Table of(Configuration configuration, Map<String, QueueDefinition> queues, Switch queuesEnabled) {
            Map<Destination, Selection> selections = new LinkedHashMap<>();
            configuration
                    .listenerBridges()
                    .forEach(bridge -> selections.put(
                            new Destination(Destination.Kind.BRIDGE, bridge.name()), Selection.of(bridge)));
            List<MessageQueueSettings> all = withDeclared(queues, configuration);
            for (MessageQueueSettings queue : all) {
                if (queuesEnabled != Switch.OFF && configuration.isListener(queue.sourceName())) {
                    selections.put(
                            new Destination(Destination.Kind.QUEUE, queue.name()), Selection.of(queue.topicFilter()));
                }
            }
            List<TopicFilters> filters = Stream.concat(
                            configuration.bridges().values().stream()
                                    .filter(bridge -> bridge.source().isListener())
                                    .map(BridgeSettings::filterTopic),
                            all.stream()
                                    .filter(queue -> configuration.isListener(queue.sourceName()))
                                    .map(queue -> new TopicFilters(List.of(queue.topicFilter()))))
                    .toList();
            return new Table(
                    configuration, queues, queuesEnabled, selections, filters, configuration.hasLocalBroker(all));
        }

        /**
         * The queues in the registry, plus those that the configuration declares and the registry does not have yet.
         * The registry learns of a declared queue only after the configuration has become active.
         */
        private static List<MessageQueueSettings> withDeclared(
                Map<String, QueueDefinition> queues, Configuration configuration) {
            List<MessageQueueSettings> registered =
                    queues.values().stream().map(QueueDefinition::settings).toList();
            Stream<MessageQueueSettings> missing = configuration.queues().declared().values().stream()
                    .filter(declared -> registered.stream().noneMatch(known -> isSameQueue(declared, known)));
            return Stream.concat(registered.stream(), missing).toList();
        }

        private static boolean isSameQueue(MessageQueueSettings one, MessageQueueSettings other) {
            return one.name().equals(other.name())
                    || one.name().equals(other.renamedFrom())
                    || other.name().equals(one.renamedFrom());
        }
    }

    public ConfiguredRouting(
            Supplier<Configuration> configurations,
            QueueRegistry registry,
            ListenerSources sources,
            Instances instances,
            Network network,
            LongSupplier nanoTime) {
        this.configurations = configurations;
        this.registry = registry;
        this.sources = sources;
        this.instances = instances;
        this.network = network;
        this.nanoTime = nanoTime;
        table = Table.of(
                configurations.get(), registry.byName(), registry.options().enable());
    }

    /** The routing table, rebuilt if its inputs have changed. Forwarders also call this from their own threads. */
    @SuppressWarnings("ReferenceEquality") // Each change installs a new instance.
    private Table table() {
        Configuration configuration = configurations.get();
        Map<String, QueueDefinition> queues = registry.byName();
        Switch queuesEnabled = registry.options().enable();
        Table current = table;
        if (current.configuration != configuration
                || current.queues != queues
                || current.queuesEnabled != queuesEnabled) {
            current = Table.of(configuration, queues, queuesEnabled);
            table = current;
        }
        return current;
    }

    @Override
    public List<Destination> destinations(String topic) {
        if (!registry.isLoaded()) {
            return List.of(UNKNOWN_QUEUES);
        }
        Table current = table();
        List<Destination> found = new ArrayList<>(1);
        current.selections.forEach((destination, selection) -> {
            if (selection.takes(topic)) {
                found.add(destination);
            }
        });
        return found.isEmpty() && current.hasLocalBroker ? List.of(Destination.LOCAL_BROKER) : found;
    }

    @Override
    public boolean isSkipped(String topic) {
        if (!registry.isLoaded()) {
            return false;
        }
        Table current = table();
        // Checked again, because a reload may have enabled the bridge since the caller found no destination.
        return !current.hasLocalBroker
                && current.configuredFilters.stream().anyMatch(filter -> filter.matches(topic))
                && current.selections.values().stream().noneMatch(selection -> selection.takes(topic));
    }

    @Override
    public boolean hasBridgeOrQueue() {
        return !table().selections.isEmpty();
    }

    @Override
    public boolean mayReject(Destination destination, Supplier<InboundPublish> publish) {
        return switch (destination.kind()) {
            case BRIDGE -> false;
            case BROKER -> true;
            case QUEUE -> {
                QueueDefinition queue = table().queues.get(destination.name());
                yield queue == null || lacksKey(queue.settings().keyExpression(), publish);
            }
        };
    }

    private boolean lacksKey(@Nullable KeyExpression key, Supplier<InboundPublish> publish) {
        try {
            if (key != null) {
                key.evaluate(publish.get().message(0), identityProperties(), "id");
            }
            return false;
        } catch (KeyEvaluationException e) {
            // The queue counts and logs the cause when it gets the message.
            return true;
        }
    }

    @Override
    public List<Destination> draining() {
        if (!sources.isAnyDraining()) {
            return List.of();
        }
        return table().selections.keySet().stream()
                .filter(destination -> destination.kind() == Destination.Kind.BRIDGE
                        ? sources.isDraining(destination.name())
                        : sources.isDraining(ListenerSources.nameOfQueue(destination.name())))
                .toList();
    }

    @Override
    public boolean acceptsClients() {
        Table current = table();
        if (current.selections.isEmpty()) {
            return true;
        }
        return !sources.isStandby() && (!current.queues.isEmpty() || draining().size() < current.selections.size());
    }

    @Override
    public @Nullable PublishTarget target(Destination destination, boolean mayRelay) {
        PublishTarget here = switch (destination.kind()) {
            case BRIDGE -> sources.ofBridge(destination.name());
            case QUEUE -> sources.ofQueue(destination.name());
            case BROKER -> null;
        };
        if (here != null || !mayRelay) {
            return here;
        }
        Forwarder known = forwarders.get(destination);
        if (known != null && !known.isClosed()) {
            return known;
        }
        forwarders.values().removeIf(Forwarder::isClosed);
        ConnectionSettings settings = connection(destination);
        if (settings == null) {
            return null;
        }
        Forwarder created = new Forwarder(settings, () -> settings.equals(connection(destination)), network, nanoTime);
        forwarders.put(destination, created);
        return created;
    }

    /**
     * Returns the settings for the local broker, or for the peer that owns a bridge or queue; null if there is none.
     */
    private @Nullable ConnectionSettings connection(Destination destination) {
        Table current = table();
        Configuration configuration = current.configuration;
        if (destination.equals(Destination.LOCAL_BROKER)) {
            BrokerSettings local = configuration.local();
            if (!current.hasLocalBroker || local.address() == null) {
                return null;
            }
            String clientId = local.clientidPrefix() + "queue-listener-" + configuration.nodeName();
            return ConnectionSettings.ofPublisher(local, local.protoVer(), clientId, local.keepalive())
                    .negotiatingVersion();
        }
        if (!current.selections.containsKey(destination)) {
            return null;
        }
        PeerListenerEndpoint owner = destination.kind() == Destination.Kind.QUEUE
                ? instances.listenerOfOwner(destination.name())
                : instances.listenerOfOwner(
                        Objects.requireNonNull(configuration.bridges().get(destination.name())));
        if (owner == null) {
            return null;
        }
        BrokerSettings peer = owner.asBroker(destination.username());
        // The run ID keeps two instances with the same node name from taking over each other's connection.
        String clientId = configuration.nodeName() + "-" + Integer.toHexString(network.runId());
        return ConnectionSettings.ofPublisher(peer, ProtocolVersion.V5, clientId, peer.keepalive());
    }

    @Override
    public int maxPacketBytes() {
        return (int) configurations.get().local().packetLimit();
    }

    @Override
    public Publisher identityProperties() {
        MessageQueuesSettings queues = configurations.get().queues();
        return new Publisher(queues.fromProperty(), queues.usernameProperty());
    }

    @Override
    public ListenerSources sources() {
        return sources;
    }

    @Override
    public void reportPort(boolean open, @Nullable String problem) {
        if (open && !registry.isLoaded()) {
            sources.portChanged(false, "publishers wait until the queue registry is loaded; check the storage engine");
        } else {
            sources.portChanged(open, problem);
        }
    }

    @Override
    public void close() {
        forwarders.values().forEach(Forwarder::close);
        forwarders.clear();
    }
}
