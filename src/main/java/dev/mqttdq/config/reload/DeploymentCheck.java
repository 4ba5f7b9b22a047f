package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.validation.AccountFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.ssl.SslBundles;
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
        try (ConfigurableApplicationContext context = prepare(file, settings)) {
            ConfigurationLoader loader = new ConfigurationLoader(context.getEnvironment(), variables);
            Configuration configuration = loader.load();
            // These are only warnings, because the service starts in spite of them, so they must not stop an upgrade
            // that runs this check.
            Stream<Notice> unusable = Stream.concat(
                            loader.resources().problems(configuration).stream().map(Problem::toString),
                            AccountFiles.of(context.getEnvironment()).check().stream())
                    .map(text -> new Notice(Level.WARN, text));
            return configuration.with(
                    Stream.concat(configuration.notices().stream(), unusable).toList());
        }
    }

    /** Runs an action with that configuration and the SSL bundles of its environment. */
    public static <T> T with(
            Path file,
            List<String> settings,
            Function<String, @Nullable String> variables,
            BiFunction<Configuration, Supplier<SslBundles>, T> action) {
        try (ConfigurableApplicationContext context = prepare(file, settings)) {
            return action.apply(
                    new ConfigurationLoader(context.getEnvironment(), variables).load(),
                    () -> context.getBean(SslBundles.class));
        }
    }

    private static ConfigurableApplicationContext prepare(Path file, List<String> settings) {
        String[] arguments = Stream.concat(Stream.of("--mqtt-dq.config-file=" + file), settings.stream())
                .toArray(String[]::new);
        try {
            return new SpringApplicationBuilder(DeploymentCheck.class, SslAutoConfiguration.class)
                    .lazyInitialization(true)
                    .web(WebApplicationType.NONE)
                    .listeners(new ConfigMapStartup())
                    .run(arguments);
        } catch (RuntimeException e) {
            throw new InvalidConfigurationException(
                    List.of(ConfigFileFormats.springYamlProblem(e).orElseThrow(() -> e)));
        }
    }
}
