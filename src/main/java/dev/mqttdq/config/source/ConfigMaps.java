package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.cloud.kubernetes.commons.config.ConfigMapPropertySource;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;

/**
 * Tracks the ConfigMap among the property sources. If it disappears, its last content stays active, because that is no
 * request to remove its bridges. Spring Cloud provides an empty source for a missing or empty ConfigMap, and none after
 * a failed read.
 *
 * <p>Thread-safe.
 */
public final class ConfigMaps {

    private final ConfigurableEnvironment environment;
    /** The result of the last successful read, by the name of its property source. */
    private final Map<String, PropertySource<?>> lastRead = new ConcurrentHashMap<>();

    private volatile boolean seen;

    public ConfigMaps(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    /** Whether the Kubernetes API has responded, even if only with "not found". Changes are detected from then on. */
    public static boolean areRead(ConfigurableEnvironment environment) {
        return in(environment.getPropertySources().stream()).findAny().isPresent();
    }

    /** Whether no ConfigMap is pending: they have been read, or this instance uses none. */
    public boolean areKnown() {
        return !CloudPlatform.KUBERNETES.isActive(environment)
                || !environment.getProperty("spring.cloud.kubernetes.config.enabled", Boolean.class, true)
                || areRead(environment);
    }

    /** A copy of the property sources, in which the last content replaces that of a failed read. */
    public MutablePropertySources withLastRead() {
        MutablePropertySources sources = new MutablePropertySources(environment.getPropertySources());
        for (PropertySource<?> source : sources) {
            PropertySource<?> last = lastRead.get(source.getName());
            if (in(Stream.of(source)).findAny().isPresent()) {
                lastRead.put(source.getName(), source);
            } else if (last != null) {
                sources.replace(source.getName(), last);
            }
        }
        return sources;
    }

    /**
     * Call before reading the property sources.
     *
     * @throws InvalidConfigurationException if a previously present ConfigMap is missing, empty or unreadable
     */
    public void check(PropertySources sources) {
        if (in(sources.stream()).anyMatch(configMap -> !configMap.isEmpty())) {
            seen = true;
        } else if (seen) {
            throw new InvalidConfigurationException(List.of(
                    new Problem("ConfigMap", null, "is deleted, empty or unreadable; its last content stays active")));
        }
    }

    private static Stream<ConfigMapPropertySource> in(Stream<PropertySource<?>> sources) {
        return sources.flatMap(source -> source instanceof CompositePropertySource several
                        ? several.getPropertySources().stream()
                        : Stream.of(source))
                .filter(ConfigMapPropertySource.class::isInstance)
                .map(ConfigMapPropertySource.class::cast);
    }
}
