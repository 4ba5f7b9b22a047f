package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeAssembly;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** Starts the production bridges of one process in virtual time, for a scripted scenario. */
final class ScriptedBridges {

    /** A configuration that a script can reload. */
    static final class Reloadable implements ActiveConfiguration {
        private final List<ConfigurationListener> listeners = new ArrayList<>();
        private Configuration current;

        Reloadable(Configuration first) {
            current = first;
        }

        void reload(Configuration next) {
            Configuration before = current;
            current = next;
            listeners.forEach(
                    listener -> listener.configurationChanged(before, next, ConfigurationDiff.between(before, next)));
        }

        @Override
        public Configuration current() {
            return current;
        }

        @Override
        public boolean isComplete() {
            return true;
        }

        @Override
        public void whenComplete(Runnable task) {
            task.run();
        }

        @Override
        public void addListener(ConfigurationListener listener) {
            listeners.add(listener);
        }
    }

    private ScriptedBridges() {}

    static BridgeAssembly start(
            Configuration configuration,
            Engine engine,
            SimulatedPlatform process,
            Scheduler scheduler,
            ApplicationContext context) {
        return start(
                new Reloadable(configuration),
                engine,
                process,
                scheduler,
                context,
                scheduler.clock(),
                scheduler.clock());
    }

    static BridgeAssembly start(
            Reloadable configuration,
            Engine engine,
            SimulatedPlatform process,
            Scheduler scheduler,
            ApplicationContext context,
            InstantSource messageClock,
            InstantSource systemClock) {
        BridgeAssembly bridges = BridgeAssembly.of(
                configuration,
                engine,
                new PartitionQueues(engine.logs(), messageClock, scheduler::nanoTime, () -> process, Runnable::run),
                new Flows(context.getBean(IntegrationFlowContext.class)),
                new Network(process),
                scheduler::nanoTime,
                messageClock,
                systemClock);
        bridges.lifecycle().start();
        return bridges;
    }

    /**
     * Deletes the first message of a partition if it has this topic. An operator's request would block the only thread.
     */
    static void deleteIfFirst(BridgeAssembly bridges, String bridge, String topic) {
        for (PartitionQueue partition :
                partitionsOf(bridges.operations().contents(bridge).waiting())) {
            partition
                    .browse(0, 1, 1)
                    .thenAccept(first -> partition.delete(first.stream()
                            .filter(stored -> stored.message().topic().equals(topic))
                            .map(StoredMessage::offset)
                            .toList()));
        }
    }

    static List<PartitionQueue> partitionsOf(StoredMessages messages) {
        return ((List<?>) new DirectFieldAccessor(messages).getPropertyValue("partitions"))
                .stream().map(PartitionQueue.class::cast).toList();
    }
}
