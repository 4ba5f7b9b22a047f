package dev.mqttdq.config.source;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * The properties of the mounted ConfigMap that are read only at startup, such as {@code server.ssl}.
 *
 * @param values by property name
 */
public record StartupProperties(Map<String, Object> values) {

    /**
     * Matches the properties that are hot-reloaded. The Helm chart has the same pattern, and restarts the pods if any
     * other property changes.
     */
    static final Pattern HOT_RELOADED = Pattern.compile("^(logging\\.level|mqttdq\\."
            + "(defaults|local|cluster|remotes|bridges|queues|listener|notify|canary|traffic|fleet))\\b");

    /** Empty without a mounted ConfigMap. */
    public static StartupProperties of(ConfigurableEnvironment environment) {
        Map<String, Object> values = new HashMap<>();
        if (environment.getPropertySources().get(ConfigMapSnapshot.PROPERTY_SOURCE)
                instanceof MapPropertySource source) {
            values.putAll(source.getSource());
        }
        values.keySet().removeIf(StartupProperties::isHotReloaded);
        return new StartupProperties(values);
    }

    private static boolean isHotReloaded(String name) {
        return HOT_RELOADED
                .matcher(name.replace("-", "").toLowerCase(Locale.ROOT))
                .find();
    }

    /** The names of the properties that were added, changed or removed, sorted. */
    public List<String> changedSince(StartupProperties earlier) {
        return Stream.concat(values.keySet().stream(), earlier.values.keySet().stream())
                .filter(name -> !Objects.equals(values.get(name), earlier.values.get(name)))
                .distinct()
                .sorted()
                .toList();
    }

    /** Omits the values, which may be passwords. */
    @Override
    public String toString() {
        return values.keySet().toString();
    }
}
