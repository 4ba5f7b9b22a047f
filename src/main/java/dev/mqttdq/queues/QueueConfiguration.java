package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Relays;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.springframework.context.annotation.Bean;

/** Wires the message queues. */
@org.springframework.context.annotation.Configuration(proxyBeanMethods = false)
class QueueConfiguration {

    @Bean
    QueueRegistry queueRegistry(MqttDqProperties properties, Catalog catalog) {
        Configuration configuration = properties.current();
        return QueueRegistry.open(catalog, configuration.queues(), configuration.templates());
    }

    @Bean
    static QueueManager messageQueues(
            ActiveConfiguration configurations,
            Engine engine,
            PartitionQueues partitions,
            Flows flows,
            InstantSource clock,
            LongSupplier nanoTime,
            Network network,
            QueueRegistry registry,
            Instances instances) {
        Configuration configuration = configurations.current();

        return new QueueManager(
                configurations,
                new QueueContext(
                        registry,
                        new QueueStores(engine, partitions),
                        new SessionStore(engine.catalog(), "queue-sessions.properties"),
                        new Subscriptions(configuration.nodeName(), instances, network, nanoTime),
                        instances,
                        flows,
                        nanoTime,
                        clock,
                        network));
    }

    @Bean
    DiskClusterQueues diskClusterQueues(MqttDqProperties properties, QueueRegistry registry) {
        return new DiskClusterQueues(properties::current, registry);
    }

    @Bean
    Relays relays(QueueManager queues) {
        return queues.relays();
    }

    @Bean
    History queueHistory(QueueManager queues, Catalog catalog) {
        return new History(
                () -> queues.queues().stream().map(QueueView::sample).toList(),
                catalog,
                "queue-history",
                InstantSource.system());
    }
}
