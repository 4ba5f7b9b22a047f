package dev.mqttdq.config;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the jars in {@code engine.kafka.plugin_dir}. This happens only at startup and not during validation, because a
 * configuration check may run where the directory is absent.
 */
public final class PluginDirectory {
    private static final Logger log = LoggerFactory.getLogger(PluginDirectory.class);

    private PluginDirectory() {}

    /** Throws {@link InvalidConfigurationException} unless it holds jars, and all are readable. */
    public static URL[] jars(String directory) {
        List<Path> files;
        try (Stream<Path> all = Files.list(Path.of(directory))) {
            files = all.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        } catch (IOException | InvalidPathException e) {
            throw refused(directory, "must be a readable directory");
        }
        if (files.isEmpty()) {
            throw refused(directory, "contains no .jar file");
        }
        List<URL> urls = new ArrayList<>();
        for (Path file : files) {
            try {
                // Open each jar once, because a class loader would skip a damaged one silently.
                new JarFile(file.toFile()).close();
                urls.add(file.toUri().toURL());
            } catch (IOException e) {
                throw refused(directory, "contains the unreadable jar " + file.getFileName() + ": " + e.getMessage());
            }
        }
        log.info("Kafka plugins: {}", files);
        return urls.toArray(URL[]::new);
    }

    private static InvalidConfigurationException refused(String directory, String reason) {
        return new InvalidConfigurationException(List.of(new Problem("engine.kafka.plugin_dir", directory, reason)));
    }
}
