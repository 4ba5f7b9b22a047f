package dev.mqttdq.queues;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.ingress.LocalSessionNotes;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.store.PartitionQueues;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.springframework.context.annotation.Bean;

/** Wires the message queues. */
@org.springframework.context.annotation.Configuration(proxyBeanMethods = false)
class QueueConfiguration {

    @Bean
    QueueManager messageQueues(
            ConfigurationService configurations,
            PartitionQueues partitions,
            Flows flows,
            LongSupplier nanoTime,
            Network network,
            Instances instances) {
        Configuration configuration = configurations.current();
        Path directory = configuration.messageQueuesDir();
        return new QueueManager(
                configurations,
                new QueueContext(
                        QueueRegistry.open(directory, configuration.queues()),
                        new QueueStores(directory, partitions),
                        new LocalSessionNotes(configuration.dataDir().resolve("queue-sessions.properties")),
                        new Subscriptions(configuration.nodeName(), instances, network, nanoTime),
                        instances,
                        flows,
                        nanoTime,
                        network));
    }

    @Bean
    History queueHistory(QueueManager queues, ConfigurationService configurations) {
        Path directory = configurations.current().dataDir().resolve("queue-history");
        return new History(
                () -> queues.queues().stream().map(QueueView::sample).toList(), directory, InstantSource.system());
    }
}
