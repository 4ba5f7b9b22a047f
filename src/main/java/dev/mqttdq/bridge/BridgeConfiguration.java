package dev.mqttdq.bridge;

import dev.mqttdq.bridge.retained.RunningSources;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.egress.flow.HoldLimits;
import dev.mqttdq.egress.flow.RemoteLinks;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.lifecycle.MonthlyTraffic;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Wires the bridges. */
@Configuration(proxyBeanMethods = false)
class BridgeConfiguration {

    @Bean
    BridgeManager bridgeManager(
            MqttDqProperties properties,
            Engine engine,
            PartitionQueues queues,
            Flows flows,
            MessageClock clock,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network) {
        return manager(properties, engine, queues, flows, clock, InstantSource.system(), meters, nanoTime, network);
    }

    static BridgeManager manager(
            ActiveConfiguration configurations,
            Engine engine,
            PartitionQueues queues,
            Flows flows,
            InstantSource clock,
            InstantSource systemClock,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network) {
        network.storeVersionsIn(
                new StoredVersions(engine.catalog(), network.platform().blockingTasks()));
        BridgeContext context = new BridgeContext(
                queues::begin,
                engine,
                new SessionStore(engine.catalog(), "local-sessions.properties"),
                flows,
                meters,
                configurations::isComplete,
                nanoTime,
                clock,
                network,
                new RemoteLinks(),
                HoldLimits.of(MemoryBudget.OF_PROCESS),
                new RunningSources(
                        configurations::current,
                        bridge -> engine.ownership().isLocal(engine.bridgeLogs().root(bridge))),
                network.platform().newThreads("bridge-cleanup"),
                systemClock);
        return new BridgeManager(configurations, context, Times.DEFAULT);
    }

    @Bean
    MonthlyTraffic monthlyTraffic(BridgeManager bridges) {
        return bridges.traffic();
    }

    @Bean
    History bridgeHistory(BridgeManager bridges, Catalog catalog) {
        return new History(() -> BridgeSnapshot.samples(bridges.bridges()), catalog, "history", InstantSource.system());
    }
}
