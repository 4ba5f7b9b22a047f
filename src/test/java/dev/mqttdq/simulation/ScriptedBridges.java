package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** Starts the production bridges of one process in virtual time, for a scripted scenario. */
final class ScriptedBridges {

    private record FixedConfiguration(Configuration current) implements ActiveConfiguration {

        @Override
        public boolean isComplete() {
            return true;
        }

        @Override
        public void whenComplete(Runnable task) {
            task.run();
        }

        /** A script changes the configuration by restarting. */
        @Override
        public void addListener(ConfigurationListener listener) {}
    }

    private ScriptedBridges() {}

    static BridgeAssembly start(
            Configuration configuration,
            Engine engine,
            SimulatedPlatform process,
            Scheduler scheduler,
            ApplicationContext context) {
        BridgeAssembly bridges = BridgeAssembly.of(
                new FixedConfiguration(configuration),
                engine,
                new PartitionQueues(
                        engine.logs(), scheduler.clock(), scheduler::nanoTime, () -> process, Runnable::run),
                new Flows(context.getBean(IntegrationFlowContext.class)),
                new Network(process),
                scheduler::nanoTime,
                scheduler.clock());
        bridges.lifecycle().start();
        return bridges;
    }
}
