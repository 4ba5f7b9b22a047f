package dev.mqttdq.testkit;

import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationService;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.concurrent.Executors;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** The service's configuration without the service. */
public final class ConfigurationInFile {

    private ConfigurationInFile() {}

    /** Read from a file, and watched. */
    public static ConfigurationService of(Path file, Path dataDir) {
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource(
                        "test",
                        Map.of("mqtt-dq.config-file", file.toString(), "mqtt-dq.data-dir", dataDir.toString())));
        ConfigurationService service = new ConfigurationService(
                new ConfigurationLoader(environment, name -> null),
                Executors.newSingleThreadScheduledExecutor(),
                Clock.systemUTC());
        service.startPolling();
        return service;
    }
}
