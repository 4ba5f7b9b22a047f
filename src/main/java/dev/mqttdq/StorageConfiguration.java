package dev.mqttdq;

import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.file.LastWrite;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.store.disk.layout.MigrationMarker;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.partition.PartitionQueues;
import dev.mqttdq.version.BuildInfo;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Chooses the storage engine. With the disk engine, no Kafka class is loaded. */
@Configuration(proxyBeanMethods = false)
class StorageConfiguration {

    @Bean
    Engine engine(MqttDqProperties properties, ConfigurableApplicationContext context, LongSupplier nanoTime) {
        MigrationMarker migration = new MigrationMarker(properties.getDataDir());
        if (properties.getEngine().isKafka()) {
            migration.requireNothingLeftBehind();
            return KafkaEngineLifecycle.create(properties.current(), context, nanoTime);
        }
        migration.requireAbsent();
        return new DiskEngine(properties.current(), InstantSource.system());
    }

    @Bean
    Catalog catalog(Engine engine) {
        return engine.catalog();
    }

    @Bean
    MessageClock messageClock(Catalog catalog, LongSupplier nanoTime, MqttDqProperties properties) {
        if (catalog.isShared()) {
            return new MessageClock(InstantSource.system());
        }
        List<Path> directories = properties.current().bridges().values().stream()
                .map(bridge -> bridge.queue().baseDir().resolve(bridge.name()))
                .toList();
        return new MessageClock(
                InstantSource.system(),
                nanoTime,
                catalog,
                BuildInfo.TIME,
                limit -> LastWrite.before(limit, directories));
    }

    @Bean
    PartitionQueues partitionQueues(Engine engine, MessageClock clock, LongSupplier nanoTime) {
        return new PartitionQueues(engine.logs(), clock, nanoTime);
    }
}
