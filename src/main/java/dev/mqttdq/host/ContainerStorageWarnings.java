package dev.mqttdq.host;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Warns, when the service runs in its container image, about messages that would be lost with the container, or that
 * are in a directory which the service does not use.
 */
@Component
@ConditionalOnProperty(ImageDataDirectory.DEFAULT)
final class ContainerStorageWarnings implements RuntimeWarnings {

    private static final Logger log = LoggerFactory.getLogger(ContainerStorageWarnings.class);
    private static final String MANUAL = "; see docs/install/container.md#data-directory";

    private final Environment environment;
    private volatile List<String> warnings = List.of();

    ContainerStorageWarnings(ActiveConfiguration configurations, Environment environment) {
        this.environment = environment;

        check(configurations.current());
    }

    @EventListener
    void configurationChanged(ConfigurationChangedEvent event) {
        check(event.after());
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    private synchronized void check(Configuration configuration) {
        List<String> found = new ArrayList<>();
        try {
            unmovedData(configuration.dataDir()).ifPresent(found::add);
            if (!configuration.engine().isKafka()) {
                found.addAll(ephemeralDirectories(configuration));
            }
        } catch (IOException e) {
            log.warn("Cannot check whether the messages are stored on a volume: {}", e.toString());
        }
        found.stream().filter(warning -> !warnings.contains(warning)).forEach(log::warn);
        warnings = List.copyOf(found);
    }

    private Optional<String> unmovedData(Path dataDir) throws IOException {
        Path ofImage = Path.of(environment.getRequiredProperty(ImageDataDirectory.DEFAULT));
        if (ImageDataDirectory.holdsData(ofImage) && !Files.isSameFile(ofImage, dataDir)) {
            return Optional.of(ofImage + " may hold messages, which are not delivered while the data directory is "
                    + dataDir + MANUAL);
        }
        return Optional.empty();
    }

    private static List<String> ephemeralDirectories(Configuration configuration) throws IOException {
        Mounts mounts =
                new Mounts(new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8));
        Stream<Path> elsewhere = configuration.bridges().values().stream()
                .map(bridge -> bridge.queue().baseDir())
                .filter(directory -> !directory.startsWith(configuration.dataDir()))
                .distinct();
        List<String> found = new ArrayList<>();
        for (Path directory :
                Stream.concat(Stream.of(configuration.dataDir()), elsewhere).toList()) {
            mounts.ephemeralStorage(directory.toFile().getCanonicalFile().toPath())
                    .ifPresent(storage -> found.add(directory + " is on " + storage
                            + ", so a new container can lose the queued messages; copy it to a named volume" + MANUAL));
        }
        return found;
    }
}
