package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.validation.CredentialFiles;
import dev.mqttdq.config.validation.ListenerResources;
import dev.mqttdq.message.Printable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Finds the resources that a valid configuration needs but cannot get on this machine, such as a port or an SSL bundle.
 * Only the problems that a change introduces reject it, so a site that already has one still starts, and accepts other
 * changes. Thread-safe.
 */
final class ResourceCheck {

    private final Environment environment;

    ResourceCheck(Environment environment) {
        this.environment = environment;
    }

    /** The problems that follow from the Spring properties alone. */
    List<Problem> problems(Configuration configuration) {
        List<Problem> problems = new ArrayList<>(ListenerResources.problems(configuration, environment));
        MessageQueuesSettings.Listener listener = configuration.queues().listener();
        if (listener.enabled() != Switch.OFF) {
            checkBundle("listener", listener.sslBundle(), problems);
        }
        for (BrokerSettings broker : configuration.brokers()) {
            if (broker.ssl().enable()) {
                checkBundle(broker.key(), broker.ssl().bundle(), problems);
            }
        }
        return problems;
    }

    private void checkBundle(String section, @Nullable String name, List<Problem> problems) {
        if (name == null) {
            return;
        }
        SslProperties.Bundles bundles = Binder.get(environment)
                .bindOrCreate("spring.ssl", SslProperties.class)
                .getBundle();
        Set<String> defined = new TreeSet<>(bundles.getPem().keySet());
        defined.addAll(bundles.getJks().keySet());
        if (!defined.contains(name)) {
            problems.add(new Problem(
                    section + ".ssl.bundle",
                    Printable.of(name),
                    "must name a bundle of spring.ssl.bundle ("
                            + (defined.isEmpty() ? "none is defined" : String.join(", ", defined)) + ")"));
        }
    }

    List<Problem> introduced(Configuration before, Configuration after) {
        List<Problem> problems = added(this::problems, before, after);
        // Check the password file, because a mistyped path would lock out all users.
        problems.addAll(added(CredentialFiles::unreadablePasswordFile, before, after));
        after.bridges().forEach((name, bridge) -> {
            BridgeSettings former = before.bridges().get(name);
            Path directory = bridge.queue().baseDir();
            // Check only a bridge whose directory changes. A new bridge stops nothing that works, so it may wait for
            // its volume.
            if (former != null && !former.queue().baseDir().equals(directory) && !isWritable(directory.resolve(name))) {
                problems.add(new Problem(
                        "bridges." + name + ".queue.base_dir",
                        null,
                        "must be a directory that the service can write to"));
            }
        });
        return problems;
    }

    /**
     * Returns the new problems, and also tries the listener's ports and certificate files, which this process has not
     * opened yet.
     */
    List<Problem> introducedAtStart(Configuration before, Configuration after) {
        List<Problem> problems = introduced(before, after);
        problems.addAll(added(ListenerResources::unbindable, before, after));
        problems.addAll(added(ResourceCheck::unusableFiles, before, after));
        return problems;
    }

    private static List<Problem> unusableFiles(Configuration configuration) {
        return ListenerResources.opens(configuration) ? CredentialFiles.unusableOfListener(configuration) : List.of();
    }

    private static List<Problem> added(
            Function<Configuration, List<Problem>> check, Configuration before, Configuration after) {
        List<Problem> problems = new ArrayList<>(check.apply(after));
        problems.removeAll(check.apply(before));
        return problems;
    }

    private static boolean isWritable(Path directory) {
        Path parent = directory.getParent();
        return Files.exists(directory) || parent == null
                ? Files.isDirectory(directory) && Files.isWritable(directory)
                : isWritable(parent);
    }
}
