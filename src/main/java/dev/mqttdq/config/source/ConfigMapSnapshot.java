package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RegularFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.kubernetes.commons.config.SourceDataEntriesProcessor;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * The two keys of the Kubernetes ConfigMap that the service reads, at one version and as unresolved text.
 *
 * @param config the configuration file; null if the key or the whole ConfigMap is missing
 * @param application the key {@code application.yaml}; may be empty
 */
public record ConfigMapSnapshot(@Nullable String config, String application) {

    /** The name of the property source that holds {@link #properties}. */
    public static final String PROPERTY_SOURCE = "configMapSnapshot";

    static final String APPLICATION = "application.yaml";

    /**
     * Reads both keys from the same version of the mounted ConfigMap. The kubelet writes each version into a new
     * directory and then swaps a link, so this reads again if the link has changed meanwhile.
     */
    static ConfigMapSnapshot ofMount(ConfigFile file) {
        try {
            while (true) {
                Path version = file.path().toRealPath();
                Path application = version.resolveSibling(APPLICATION);
                ConfigMapSnapshot snapshot = new ConfigMapSnapshot(
                        readIfPresent(version), Objects.requireNonNullElse(readIfPresent(application), ""));
                if (version.equals(file.path().toRealPath())) {
                    return snapshot;
                }
            }
        } catch (NoSuchFileException e) {
            return new ConfigMapSnapshot(null, "");
        } catch (IOException e) {
            throw invalid(file.path().toString(), "cannot be read: " + e);
        }
    }

    private static @Nullable String readIfPresent(Path file) throws IOException {
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /** @throws InvalidConfigurationException if the key is missing or has a syntax error */
    public Map<String, Object> tree(String key) {
        if (config == null) {
            throw invalid("ConfigMap", "must exist and contain the key " + key);
        }
        return ConfigFileFormats.parse(key, RegularFile.withoutByteOrderMark(config));
    }

    /** @throws InvalidConfigurationException on a syntax error */
    public MapPropertySource properties() {
        // Parse with our strict parser first, because it limits size and depth, and its errors do not quote the text.
        ConfigFileFormats.parse(APPLICATION, application);
        // Pass it as the only key, because Spring Cloud Kubernetes would skip it beside another one.
        return new MapPropertySource(
                PROPERTY_SOURCE,
                SourceDataEntriesProcessor.processAllEntries(
                        Map.of(APPLICATION, application), new StandardEnvironment()));
    }

    public String fingerprint() {
        return ConfigFile.fingerprint((config + "\0" + application).getBytes(StandardCharsets.UTF_8));
    }

    /** Omits the text, which may contain passwords. */
    @Override
    public String toString() {
        return "ConfigMap " + fingerprint();
    }

    private static InvalidConfigurationException invalid(String key, String problem) {
        return new InvalidConfigurationException(List.of(new Problem(key, null, problem)));
    }
}
