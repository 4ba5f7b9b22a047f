package dev.mqttdq.bridge;

import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.ingress.LocalSessionNotes;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.lifecycle.LifecycleManager.Times;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.store.DirectoryMark;
import dev.mqttdq.store.PartitionQueues;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Wires the bridges. */
@Configuration(proxyBeanMethods = false)
class BridgeConfiguration {

    /** One for the process, since it knows which directories are open; it comes before all that reads the data directory. */
    @Bean
    PartitionQueues partitionQueues(ConfigurationService configurations, LongSupplier nanoTime) {
        DirectoryMark.openDataDirectory(configurations.current().dataDir());
        return new PartitionQueues(InstantSource.system(), nanoTime);
    }

    @Bean
    BridgeManager bridgeManager(
            ConfigurationService configurations,
            PartitionQueues queues,
            Flows flows,
            MeterRegistry meters,
            LongSupplier nanoTime,
            Network network) {
        Path dataDir = configurations.current().dataDir();
        BridgeContext context = new BridgeContext(
                (directory, id, settings, counters) -> queues.begin(directory, id, settings, counters, false),
                new BridgeDirectories(dataDir),
                new LocalSessionNotes(dataDir.resolve("local-sessions.properties")),
                flows,
                meters,
                configurations::isComplete,
                nanoTime,
                InstantSource.system(),
                network);
        return new BridgeManager(configurations, context, Times.DEFAULT);
    }

    @Bean
    History bridgeHistory(BridgeManager bridges, ConfigurationService configurations) {
        Path directory = configurations.current().dataDir().resolve("history");
        return new History(() -> BridgeSnapshot.samples(bridges.bridges()), directory, InstantSource.system());
    }
}
