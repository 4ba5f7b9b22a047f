package dev.mqttdq.api.actuator;

import dev.mqttdq.config.reload.MqttDqProperties;
import java.io.File;
import java.util.Objects;
import org.springframework.boot.health.application.DiskSpaceHealthIndicator;
import org.springframework.boot.health.autoconfigure.application.DiskSpaceHealthIndicatorProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Replaces Spring Boot's {@code diskSpace} indicator, whose default path is the working directory. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnEnabledHealthIndicator("diskspace")
class DiskSpaceConfiguration {

    @Bean
    HealthIndicator diskSpaceHealthIndicator(
            MqttDqProperties configuration, DiskSpaceHealthIndicatorProperties properties, Environment environment) {
        boolean hasOwnPath = environment.containsProperty("management.health.diskspace.path");
        File dataDir = configuration.getDataDir().toFile();
        return () -> {
            // The data directory may not exist, because the Kafka engine needs none.
            File path = hasOwnPath || !dataDir.isDirectory() ? properties.getPath() : dataDir;
            Health disk = new DiskSpaceHealthIndicator(path, properties.getThreshold()).health(true);
            // Always report UP. A full volume must not fail a probe, because a restart would not help.
            return Health.up()
                    .withDetails(Objects.requireNonNull(disk).getDetails())
                    .build();
        };
    }
}
