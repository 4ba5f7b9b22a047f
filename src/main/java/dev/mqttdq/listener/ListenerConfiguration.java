package dev.mqttdq.listener;

import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.validation.CapacityRules;
import dev.mqttdq.config.validation.ListenerResources;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.listener.publish.ConfiguredRouting;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.listener.transport.ConnectionLimit;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.transport.Certificates;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Relays;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.catalog.Catalog;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.LongSupplier;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Wires the listener. */
@org.springframework.context.annotation.Configuration(proxyBeanMethods = false)
class ListenerConfiguration {

    @Bean
    MqttListener mqttListener(
            QueueSubscriptions subscriptions,
            MessageQueues queues,
            MqttDqProperties properties,
            SslBundles bundles,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network,
            QueueRegistry registry,
            Instances instances,
            Relays relays,
            Flows flows,
            Catalog catalog,
            Certificates certificates,
            Environment environment) {
        Routing routing = new ConfiguredRouting(
                properties::current, registry, flows.listenerSources(), instances, network, nanoTime);
        ConnectionLimit.Resources resources = new ConnectionLimit.Resources(
                MemoryBudget.OF_PROCESS.heapBytes(),
                () -> CapacityRules.clientDescriptors(
                        properties.current(), registry.all().size()),
                relays::sockets);
        MqttListener listener = new MqttListener(
                subscriptions,
                () -> properties.getQueues().listener(),
                () -> queues.isEnabled()
                        || !properties.current().listenerBridges().isEmpty(),
                new MqttListener.Environment(
                        bundles,
                        meters,
                        nanoTime,
                        routing,
                        () -> PacketIds.nextRange(catalog, network.random()),
                        Limits.DEFAULT,
                        resources),
                settings -> ListenerResources.conflicts(settings, environment));
        // Sessions are stored only if the catalog belongs to this instance alone. With a shared catalog, a client may
        // reconnect to another instance, which would not have its session.
        if (!catalog.isShared()) {
            listener.storeSessionsIn(catalog);
        }
        properties.addListener(listener);
        relays.connectOnlyIf(listener::hasFreeDescriptor);
        certificates.watchListener(listener::certificates);
        queues.whenChanged(listener::refresh);
        return listener;
    }
}
