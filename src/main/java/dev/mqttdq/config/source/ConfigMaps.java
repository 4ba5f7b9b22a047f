package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.cloud.kubernetes.commons.config.ConfigMapPropertySource;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Tracks the ConfigMap among the property sources. If it disappears, its last content stays active, because that is no
 * request to remove its bridges. Spring Cloud does not distinguish a missing ConfigMap from an empty or unreadable one.
 *
 * <p>Thread-safe.
 */
public final class ConfigMaps {

    private final ConfigurableEnvironment environment;
    private volatile boolean seen;

    public ConfigMaps(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    /** Whether the Kubernetes API has responded, even if only with "not found". Changes are detected from then on. */
    public static boolean areRead(ConfigurableEnvironment environment) {
        return in(environment).findAny().isPresent();
    }

    /** Whether no ConfigMap is pending: they have been read, or this instance uses none. */
    public boolean areKnown() {
        return !CloudPlatform.KUBERNETES.isActive(environment)
                || !environment.getProperty("spring.cloud.kubernetes.config.enabled", Boolean.class, true)
                || areRead(environment);
    }

    /**
     * Call before reading the property sources.
     *
     * @throws InvalidConfigurationException if a previously present ConfigMap is missing, empty or unreadable
     */
    public void check() {
        if (in(environment).anyMatch(configMap -> !configMap.isEmpty())) {
            seen = true;
        } else if (seen) {
            throw new InvalidConfigurationException(List.of(
                    new Problem("ConfigMap", null, "is deleted, empty or unreadable; its last content stays active")));
        }
    }

    private static Stream<ConfigMapPropertySource> in(ConfigurableEnvironment environment) {
        return environment.getPropertySources().stream()
                .flatMap(source -> source instanceof CompositePropertySource several
                        ? several.getPropertySources().stream()
                        : Stream.of(source))
                .filter(ConfigMapPropertySource.class::isInstance)
                .map(ConfigMapPropertySource.class::cast);
    }
}
