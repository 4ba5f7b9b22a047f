package dev.mqttdq.bridge;

import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/** The package-private bridge manager, for the simulation. */
public record BridgeAssembly(LifecycleManager<?> lifecycle, BridgeOperations operations) {

    public static BridgeAssembly of(
            ActiveConfiguration configuration,
            Engine engine,
            PartitionQueues queues,
            Flows flows,
            Network network,
            LongSupplier nanoTime,
            InstantSource clock) {
        return of(configuration, engine, queues, flows, network, nanoTime, clock, clock);
    }

    public static BridgeAssembly of(
            ActiveConfiguration configuration,
            Engine engine,
            PartitionQueues queues,
            Flows flows,
            Network network,
            LongSupplier nanoTime,
            InstantSource messageClock,
            InstantSource systemClock) {
        BridgeManager manager = BridgeConfiguration.manager(
                configuration,
                engine,
                queues,
                flows,
                messageClock,
                systemClock,
                new SimpleMeterRegistry(),
                nanoTime,
                network);
        return new BridgeAssembly(manager, manager);
    }
}
