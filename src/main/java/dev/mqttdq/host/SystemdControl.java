package dev.mqttdq.host;

import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.file.SystemdUnit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Reports readiness and the result of a reload to the launcher, through files in the unit's runtime directory. Files
 * are used because Java cannot write to systemd's datagram socket, a signal returns no result, and the REST API
 * requires a password.
 */
@Component
@ConditionalOnProperty(SystemdUnit.CONTROL_DIRECTORY)
final class SystemdControl implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SystemdControl.class);

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "systemd"));
    private final Path directory;
    private final ConfigurationService configurations;
    private final ObjectProvider<ContextRefresher> refresher;

    SystemdControl(
            Environment environment, ConfigurationService configurations, ObjectProvider<ContextRefresher> refresher) {
        this.directory = Path.of(environment.getRequiredProperty(SystemdUnit.CONTROL_DIRECTORY));
        this.configurations = configurations;
        this.refresher = refresher;
    }

    @EventListener(ApplicationReadyEvent.class)
    void reportReady() throws IOException {
        report("ready", List.of());
        thread.scheduleWithFixedDelay(this::reloadIfRequested, 1, 1, TimeUnit.SECONDS);
    }

    private void reloadIfRequested() {
        try {
            if (Files.deleteIfExists(directory.resolve("reload"))) {
                report("reloaded", reload());
            }
        } catch (IOException e) {
            log.error("Cannot respond to 'systemctl reload' in {}: {}", directory, e.toString());
        }
    }

    private List<Problem> reload() {
        try {
            refresher.ifAvailable(ContextRefresher::refresh);
            return configurations.reload().join().problems();
        } catch (RuntimeException e) {
            // Report only the exception's class, because its message may quote a secret from the file.
            String cause = e.getClass().getSimpleName();
            return List.of(new Problem(
                    "configuration", null, "could not be reloaded (" + cause + "); check application.yaml"));
        }
    }

    /** Writes a result file with the problems, one per line. An empty file means success. */
    private void report(String file, List<Problem> problems) throws IOException {
        AtomicFile.write(Disk.REAL, directory.resolve(file), StandardCharsets.UTF_8.encode(Problem.lines(problems)));
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
