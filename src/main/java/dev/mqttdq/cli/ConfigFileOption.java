package dev.mqttdq.cli;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.file.Disk;
import dev.mqttdq.file.PrivateFiles;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;

/**
 * Chooses the service's configuration file: {@code --config}, or else {@code mqtt-dq.config-file}, or else a default in
 * the data directory. The default is created only for an otherwise unconfigured service, so that the web UI can save a
 * first bridge.
 */
final class ConfigFileOption implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

    private static final Logger log = LoggerFactory.getLogger(ConfigFileOption.class);
    private static final String PROPERTY = "mqtt-dq.config-file";
    private static final String DATA_DIR = "mqtt-dq.data-dir";
    private static final Pattern MANAGED = Pattern.compile(
            "(?i)mqtt[-_.]?dq[._](bridges|remotes|queues|cluster|kubernetes|engine[._]kafka).*|KUBERNETES_SERVICE_HOST");

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        ConfigurableEnvironment environment = event.getEnvironment();
        Stream.of(event.getArgs())
                .map(argument -> argument.split("=", 2)[0])
                .filter(name -> name.matches("--(?!(config|debug|trace)$)[\\w-]+"))
                .forEach(name ->
                        log.warn("Unknown option {}; settings have the form --mqtt-dq.NAME=VALUE, see --help", name));
        warnOfStrayArguments(event.getArgs());
        fromArguments(List.of(event.getArgs()))
                .or(() -> isService(event) ? defaultFile(environment) : Optional.empty())
                .ifPresent(file -> environment
                        .getPropertySources()
                        .addFirst(new MapPropertySource("configFileOption", Map.of(PROPERTY, file))));
        if (isService(event)) {
            refuseStrayDataDirectory(environment);
        }
    }

    /**
     * Refuses to start if the default data directory, which is relative to the working directory, does not exist and
     * the configuration file is elsewhere. The service was then probably started from another directory than before. It
     * would start empty, and never deliver the messages in the earlier data directory.
     */
    private static void refuseStrayDataDirectory(ConfigurableEnvironment environment) {
        ServiceProperties properties = ServiceProperties.of(environment);
        String file = properties.configFile();
        boolean isChosen =
                !Binder.get(environment).bind(DATA_DIR, String.class).orElse("").isBlank();
        if (file == null || isChosen || ServiceProperties.usesKafka(environment)) {
            return;
        }
        Path dataDir = Path.of(properties.dataDir()).toAbsolutePath().normalize();
        // Compare the files and not their paths, because the configured path may lead through a symbolic link.
        Path beside = dataDir.resolveSibling(new File(file).getName());
        if (Files.exists(Path.of(file)) && Files.notExists(dataDir) && !isSameFile(Path.of(file), beside)) {
            throw new InvalidConfigurationException(
                    List.of(
                            new Problem(
                                    DATA_DIR,
                                    null,
                                    "is required, because the configuration file is not in the working directory, and "
                                            + dataDir
                                            + " does not exist. Add --mqtt-dq.data-dir=DIRECTORY; if the service has run before, name the directory that it used")));
        }
    }

    private static boolean isSameFile(Path one, Path other) {
        try {
            return Files.exists(other) && Files.isSameFile(one, other);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Warns of arguments that are ignored. It logs only their position, because one may be a password that was meant as
     * the value of an option.
     */
    private static void warnOfStrayArguments(String[] arguments) {
        IntStream.range(1, arguments.length)
                .filter(index -> !arguments[index].startsWith("--") && !arguments[index - 1].equals("--config"))
                .forEach(index -> log.warn(
                        "Ignoring argument {}, which is neither a command nor of the form --NAME=VALUE; see --help",
                        index + 1));
    }

    /**
     * Whether the application that starts is the service itself. Other Spring applications, such as the one behind
     * {@code check}, must not create files.
     */
    private static boolean isService(ApplicationEnvironmentPreparedEvent event) {
        return event.getSpringApplication().getAllSources().stream()
                .anyMatch(source ->
                        source instanceof Class<?> type && type.getPackageName().equals("dev.mqttdq"));
    }

    private static Optional<String> fromArguments(List<String> arguments) {
        int flag = arguments.indexOf("--config");
        Optional<String> file = flag >= 0
                ? Optional.of(flag + 1 < arguments.size() ? arguments.get(flag + 1) : "")
                : arguments.stream()
                        .filter(argument -> argument.startsWith("--config="))
                        .map(argument -> argument.split("=", 2)[1])
                        .findFirst();
        if (file.filter(name -> name.isEmpty() || name.startsWith("--")).isPresent()) {
            throw new InvalidConfigurationException(
                    List.of(new Problem("--config", null, "must be followed by a file name")));
        }
        return file;
    }

    private static Optional<String> defaultFile(ConfigurableEnvironment environment) {
        ServiceProperties properties = ServiceProperties.of(environment);
        if (properties.configFile() != null) {
            return Optional.empty();
        }
        Path directory = Path.of(properties.dataDir());
        Path file = directory.resolve("mqtt-dq.conf");
        if (Files.notExists(file) && !isManaged(environment)) {
            try {
                PrivateFiles.createDirectories(directory);
                Disk.REAL.create(file).close();
            } catch (IOException e) {
                log.warn(
                        "Cannot create {} ({}); pass a writable file with --config to edit bridges in the web UI",
                        file,
                        e.toString());
            }
        }
        return Files.exists(file) ? Optional.of(file.toString()) : Optional.empty();
    }

    private static boolean isManaged(ConfigurableEnvironment environment) {
        return environment.getPropertySources().stream()
                .anyMatch(source -> source instanceof EnumerablePropertySource<?> properties
                        && Stream.of(properties.getPropertyNames()).anyMatch(MANAGED.asMatchPredicate()));
    }
}
