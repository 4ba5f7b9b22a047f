package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Validates a file together with the variables, arguments and Spring property files that the service would see. */
public final class DeploymentCheck {

    private DeploymentCheck() {}

    /**
     * Prepares the Spring environment without starting any part of the service.
     *
     * @param settings arguments of the form {@code --SETTING=VALUE}
     * @throws InvalidConfigurationException with all problems
     */
    public static Configuration load(Path file, List<String> settings, Function<String, @Nullable String> variables) {
        String[] arguments = Stream.concat(Stream.of("--mqtt-dq.config-file=" + file), settings.stream())
                .toArray(String[]::new);
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(DeploymentCheck.class)
                .web(WebApplicationType.NONE)
                .listeners(new ConfigMapStartup())
                .run(arguments)) {
            return new ConfigurationLoader(context.getEnvironment(), variables).load();
        }
    }
}
