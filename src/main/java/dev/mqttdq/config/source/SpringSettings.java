package dev.mqttdq.config.source;

import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reads the settings below {@code mqtt-dq} directly from the property sources of a Spring environment. Placeholders are
 * not resolved, so <code>${topic}</code> stays literal whatever variables the process has, and bridge names are not
 * normalized.
 */
public final class SpringSettings {

    public static final String PREFIX = "mqtt-dq";

    private static final Set<String> SERVICE_KEYS = ServiceProperties.byKey().keySet();

    /** The sections that {@link ServiceProperties} reads. */
    private static final List<String> OTHERS =
            SERVICE_KEYS.stream().map(key -> key.split("\\.", 2)[0]).distinct().toList();

    private static final List<String> SECTIONS = Stream.concat(
                    Stream.concat(OTHERS.stream(), Stream.of(BrokerSettings.LISTENER)),
                    Settings.ALL.byKey().keySet().stream().map(Settings::section))
            .distinct()
            .toList();

    private static final Pattern ELEMENT = Pattern.compile("\\[([^\\]]*)]|([^.\\[]+)");

    private final List<EnumerablePropertySource<?>> sources = new ArrayList<>();

    public SpringSettings(Iterable<PropertySource<?>> propertySources) {
        for (PropertySource<?> source : propertySources) {
            if (source instanceof EnumerablePropertySource<?> enumerable) {
                // From the lowest precedence to the highest.
                sources.add(0, enumerable);
            }
        }
    }

    /** Merges all property sources over settings of lower precedence. */
    public Map<String, Object> over(Map<String, Object> lowest, ValidationReport findings) {
        return over(lowest, findings, (source, settings) -> {});
    }

    /** The source of each setting that a property source sets, by key; of several, the one that wins. */
    public Map<String, PropertySource<?>> sources(Map<String, Object> lowest) {
        Map<String, PropertySource<?>> byKey = new LinkedHashMap<>();
        over(
                lowest,
                new ValidationReport(),
                (source, settings) -> SettingsTree.leaves(settings).keySet().forEach(key -> byKey.put(key, source)));
        return byKey;
    }

    /** Names the place in a source where a user finds this setting. */
    public static String describe(PropertySource<?> source, String key) {
        if (source instanceof CommandLinePropertySource<?>) {
            return "the start option --" + PREFIX + "." + key;
        }
        if (source instanceof SystemEnvironmentPropertySource) {
            return "the environment variable " + EnvironmentNames.variable(key);
        }
        return "the property " + PREFIX + "." + key + " of " + source.getName();
    }

    private Map<String, Object> over(
            Map<String, Object> lowest,
            ValidationReport findings,
            BiConsumer<PropertySource<?>, Map<String, Object>> onLayer) {
        List<Map<String, Object>> layers = sources.stream()
                .map(source -> SettingsTree.of(Settings.ALL, read(source, findings), findings, Guesses.HINTS))
                .toList();
        EnvironmentNames names = new EnvironmentNames(layers.stream().reduce(lowest, SettingsTree::merged));
        Map<String, Object> merged = lowest;
        for (int i = 0; i < layers.size(); i++) {
            merged = SettingsTree.merged(merged, layers.get(i));
            onLayer.accept(sources.get(i), layers.get(i));
            if (sources.get(i) instanceof SystemEnvironmentPropertySource variables) {
                Map<String, Object> layer =
                        SettingsTree.of(Settings.ALL, names.read(variables), findings, Guesses.HINTS);
                merged = SettingsTree.merged(merged, layer);
                onLayer.accept(variables, layer);
                List<String> all = List.of(variables.getPropertyNames());
                names.check(all, variables::getProperty, findings);
                new EnvironmentNames(layers.stream().reduce(merged, SettingsTree::merged))
                        .unreferenced(all)
                        .forEach(findings::warn);
            }
        }
        return merged;
    }

    private static Map<String, Object> read(EnumerablePropertySource<?> source, ValidationReport findings) {
        Map<String, Object> tree = new LinkedHashMap<>();
        for (String property : source.getPropertyNames()) {
            // a.b[c.d].e has four elements.
            List<String> path = ELEMENT.matcher(property)
                    .results()
                    .map(element -> element.group(1) != null ? element.group(1) : element.group(2))
                    .toList();
            if (path.size() > 1 && NearestName.uniform(path.get(0)).equals(NearestName.uniform(PREFIX))) {
                String section = NearestName.uniform(path.get(1));
                if (SECTIONS.stream().map(NearestName::uniform).noneMatch(section::equals)) {
                    findings.refuse(
                            PREFIX + "." + String.join(".", path.subList(1, path.size())),
                            ValidationReport.unknown(path.get(1), SECTIONS));
                } else if (OTHERS.stream().map(NearestName::uniform).noneMatch(section::equals)) {
                    SettingsTree.insert(tree, path.subList(1, path.size()), plain(source.getProperty(property)));
                } else if (path.size() > 2) {
                    refuseIfUnknown(String.join(".", path.subList(1, path.size())), findings);
                }
            }
        }
        return tree;
    }

    private static void refuseIfUnknown(String key, ValidationReport findings) {
        if (SERVICE_KEYS.stream().map(NearestName::uniform).noneMatch(NearestName.uniform(key)::equals)) {
            findings.mistake(PREFIX + "." + Printable.of(key), ValidationReport.unknown(key, SERVICE_KEYS));
        }
    }

    /** Unwraps the strings that Spring Boot wraps to track their origin. */
    private static @Nullable Object plain(@Nullable Object value) {
        return value instanceof CharSequence text ? text.toString() : value;
    }
}
