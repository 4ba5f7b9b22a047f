package dev.mqttdq;

import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.store.Catalog;
import dev.mqttdq.store.Engine;
import dev.mqttdq.store.MessageClock;
import dev.mqttdq.store.PartitionQueues;
import dev.mqttdq.store.disk.DiskEngine;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Chooses the storage engine; no other class outside the engines knows which one runs. */
@Configuration(proxyBeanMethods = false)
class StorageConfiguration {

    @Bean
    Engine engine(ConfigurationService configurations) {
        return new DiskEngine(configurations.current(), InstantSource.system());
    }

    @Bean
    Catalog catalog(Engine engine) {
        return engine.catalog();
    }

    @Bean
    MessageClock messageClock(Catalog catalog, LongSupplier nanoTime) {
        return new MessageClock(InstantSource.system(), nanoTime, catalog);
    }

    @Bean
    PartitionQueues partitionQueues(Engine engine, MessageClock clock, LongSupplier nanoTime) {
        return new PartitionQueues(engine.logs(), clock, nanoTime);
    }
}
