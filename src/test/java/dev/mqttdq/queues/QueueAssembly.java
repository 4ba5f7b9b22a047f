package dev.mqttdq.queues;

import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.LongSupplier;

/** The package-private queue manager, for the simulation. */
public record QueueAssembly(
        LifecycleManager<?> lifecycle,
        MessageQueues operations,
        QueueSubscriptions subscriptions,
        Runnable quiesce,
        QueueRegistry registry) {

    public static QueueAssembly of(
            ActiveConfiguration configuration,
            Engine engine,
            PartitionQueues partitions,
            Flows flows,
            Network network,
            LongSupplier nanoTime,
            InstantSource clock) {
        QueueRegistry registry = new QueueRegistry(
                engine.catalog(),
                QueueRegistry.KEY,
                configuration.current().queues(),
                Map.of(),
                () -> "%016x".formatted(network.random().nextLong()));
        QueueManager manager = QueueConfiguration.messageQueues(
                configuration, engine, partitions, flows, clock, nanoTime, network, registry, Instances.ALONE);
        return new QueueAssembly(manager, manager, manager, manager::quiesce, registry);
    }
}
