package dev.mqttdq.config.binding;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.SecretText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A configuration as a tree of maps, lists, strings, numbers and booleans, for JSON. Defaults are filled in, secrets
 * are masked by type and by content, and a value from a variable is shown as <code>${EMQXDQ_NAME}</code>. Except for
 * the masks, the tree parses to the same configuration.
 */
public final class EffectiveConfiguration {

    private final Path dataDir;
    private final Map<String, String> variables;

    /**
     * The values as they were written, with <code>${node}</code> or <code>${site_id}</code>, by key. They are shown in
     * place of this site's values, so that a configuration that is written back still serves every site.
     */
    private final Map<String, Object> templates;

    /**
     * The keys whose defaults were derived from other settings. They are omitted, because once written back, their
     * values would stop following those settings. Null omits none.
     */
    private final @Nullable Set<String> implied;

    /**
     * Whether settings that require a unit are shown with one. It is false for the REST API of queues, which uses plain
     * milliseconds as EMQX does.
     */
    private boolean showsUnits = true;

    private EffectiveConfiguration(Path dataDir, Map<String, String> variables) {
        this(dataDir, variables, Map.of(), null);
    }

    private EffectiveConfiguration(
            Path dataDir, Map<String, String> variables, Map<String, Object> templates, @Nullable Set<String> implied) {
        this.templates = templates;
        this.implied = implied;
        this.dataDir = dataDir;
        this.variables = variables;
    }

    /** {@code {"generation": …, "source": …, "bridges": …, "remotes": …, "queues": …}}. */
    public static Map<String, Object> of(ConfigurationState state) {
        Map<String, Object> tree = new LinkedHashMap<>();
        tree.put("generation", state.generation());
        tree.put("source", state.source());
        tree.putAll(of(state.configuration()));
        return tree;
    }

    /** {@code {"bridges": …, "remotes": …, "queues": …}}; directories below the data directory are relative to it. */
    public static Map<String, Object> of(Configuration configuration) {
        Map<String, Object> all = sections(configuration, configuration.implied());
        Map<String, Object> tree = new LinkedHashMap<>();
        List.of("bridges", "remotes", "queues").forEach(key -> tree.put(key, Objects.requireNonNull(all.get(key))));
        return tree;
    }

    /** Like {@link #of(Configuration)}, but with every section that a file can have. */
    public static Map<String, Object> ofFile(Configuration configuration) {
        return new EffectiveConfiguration(
                        configuration.dataDir(),
                        configuration.variables(),
                        configuration.templates(),
                        configuration.implied())
                .tree(Settings.OF_FILE, configuration, "");
    }

    /** All sections, with the derived defaults too. For comparing, not for writing back. */
    public static Map<String, Object> resolved(Configuration configuration) {
        return sections(configuration, null);
    }

    private static Map<String, Object> sections(Configuration configuration, @Nullable Set<String> omitted) {
        return new EffectiveConfiguration(
                        configuration.dataDir(), configuration.variables(), configuration.templates(), omitted)
                .tree(Settings.ALL, configuration, "");
    }

    /** All settings, with the given variable names in place of their values. */
    public static Map<String, Object> all(Configuration configuration, Map<String, String> variables) {
        return new EffectiveConfiguration(configuration.dataDir(), variables).tree(Settings.ALL, configuration, "");
    }

    /** The fields of one bridge, its directory absolute. */
    public static Map<String, Object> bridge(Configuration configuration, BridgeSettings bridge) {
        return new EffectiveConfiguration(Path.of(""), configuration.variables())
                .tree(new Settings<>(BridgeSettings.class), bridge, SettingsTree.item("bridges", bridge.name()));
    }

    /** The section {@code local} without its derived defaults, in the form in which it can be written back. */
    public static Map<String, Object> local(Configuration configuration) {
        return new EffectiveConfiguration(Path.of(""), configuration.variables(), Map.of(), configuration.implied())
                .tree(new Settings<>(BrokerSettings.class), configuration.local(), BrokerSettings.LOCAL);
    }

    /** The fields of a remote, or of the local broker. */
    public static Map<String, Object> broker(Configuration configuration, BrokerSettings broker) {
        return new EffectiveConfiguration(Path.of(""), configuration.variables())
                .tree(new Settings<>(BrokerSettings.class), broker, broker.key());
    }

    /**
     * One queue with its name; the key expression is omitted if it has no effect.
     *
     * @param variables those of the declaring configuration; empty if the result will be parsed again
     */
    public static Map<String, Object> queue(MessageQueueSettings queue, Map<String, String> variables) {
        Map<String, Object> tree = new LinkedHashMap<>();
        tree.put("name", queue.name());
        tree.putAll(
                ofQueueApi(variables).tree(Settings.QUEUE, queue, SettingsTree.item("queues.declare", queue.name())));
        return tree;
    }

    /** The options of message queues, as {@code /queues/config} shows them. */
    public static Map<String, Object> options(Options options) {
        return ofQueueApi(Map.of()).tree(new Settings<>(Options.class), options, "");
    }

    private static EffectiveConfiguration ofQueueApi(Map<String, String> variables) {
        EffectiveConfiguration view = new EffectiveConfiguration(Path.of(""), variables);
        view.showsUnits = false;
        return view;
    }

    private Map<String, Object> tree(Settings<?> settings, Object record, String path) {
        Map<String, Object> tree = new LinkedHashMap<>();
        settings.byKey().forEach((key, setting) -> {
            Object value = setting.value(record);
            if (setting.form() == Setting.Form.OPTION) {
                if (value == null) {
                    SettingsTree.put(tree, key, false);
                }
            } else if (value != null) {
                String place = SettingsTree.dotted(path, key);
                Object written = written(setting, value, place);
                // The local broker is always configured, so its advanced settings are always shown.
                boolean isQuiet = setting.quiet() && !place.startsWith("local.");
                boolean isShown;
                if (implied != null && setting.hasDerivedDefault()) {
                    isShown = !implied.contains(place);
                } else {
                    isShown = !isQuiet || !isDefault(setting, value, written);
                }
                if (isShown) {
                    SettingsTree.put(tree, key, written);
                }
            }
        });
        return tree;
    }

    /**
     * Whether the value is the default. Durations are compared as values, because they are shown in milliseconds
     * whatever unit their default has.
     */
    private static boolean isDefault(Setting setting, Object value, Object written) {
        if (value instanceof Duration && !setting.byDefault().isEmpty()) {
            return value.equals(Objects.requireNonNull(setting.type()).parse(setting.byDefault()));
        }
        return written.toString().equals(setting.byDefault());
    }

    private Object written(Setting setting, Object value, String key) {
        if (value instanceof Map<?, ?> items) {
            Map<String, Object> map = new TreeMap<>();
            items.forEach((name, item) ->
                    map.put(name.toString(), item(setting, item, SettingsTree.item(key, name.toString()))));
            return map;
        }
        if (value instanceof List<?> items && setting.hasItems()) {
            return IntStream.range(0, items.size())
                    .mapToObj(i -> item(setting, items.get(i), key + "[" + i + "]"))
                    .toList();
        }
        return item(setting, value, key);
    }

    private Object item(Setting setting, Object value, String key) {
        if (setting.below() != null) {
            return tree(setting.below(), value, key);
        }
        if (value instanceof Secret) {
            return value.toString();
        }
        Object template = templates.get(key);
        if (template != null) {
            return masked(setting, template);
        }
        if (value instanceof Path path && path.endsWith(Secret.MASK) && !variables.containsKey(key)) {
            return Secret.MASK;
        }
        // Show a path inside the data directory as relative, so that it stays valid when that directory moves.
        boolean isInside = value instanceof Path path && path.startsWith(dataDir) && !path.equals(dataDir);
        String variable = variables.get(key);
        if (variable != null) {
            return variable;
        }
        Object plain = plain(setting, isInside ? dataDir.relativize((Path) value) : value);
        return showsUnits && RequiredUnits.lacksUnit(setting, plain) ? RequiredUnits.withUnit(value) : plain;
    }

    private static Object plain(Setting setting, Object value) {
        boolean isFreeText = value instanceof String
                || (value instanceof List<?> several && several.stream().allMatch(String.class::isInstance));
        if (isFreeText) {
            return masked(setting, value);
        }
        return Objects.requireNonNull(setting.type()).format(value);
    }

    /** Masks the secrets in a text, or in each text of a list. */
    private static Object masked(Setting setting, Object written) {
        if (written instanceof List<?> several) {
            return several.stream().map(one -> masked(setting, one)).toList();
        }
        if (setting.component().getDeclaringRecord() == AccessSettings.class) {
            return SecretText.maskedPath(written.toString());
        }
        return SecretText.masked(written.toString());
    }
}
