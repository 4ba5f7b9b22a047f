package dev.mqttdq.config.validation;

import dev.mqttdq.config.Notice;
import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsReader;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.VariableReference;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Binds a message queue, or the options of all queues, from a plain tree with the configuration's keys, such as a REST
 * body or a stored definition. Variables are not substituted, and read-only fields are skipped. An
 * {@code InvalidConfigurationException} lists all problems at once.
 */
public final class MessageQueueReader {

    private static final String NAME = "name";

    /** Fields that accompany a queue in requests or responses, but are not its settings. */
    private static final List<String> BESIDE_QUEUE =
            List.of(NAME, "declared", "node", "paused", "pause", "stats", "free_bytes", "warnings");

    /** Settings that keep their value when an update omits them. */
    private static final List<String> LASTING = List.of("topic_filter", "is_lastvalue", "renamed_from", "source");

    private static final List<String> WITH_DEVICE_DEFAULT = List.of("ack_timeout", "max_deliveries");

    private static final Settings<Options> OPTIONS = new Settings<>(Options.class);

    private MessageQueueReader() {}

    /**
     * Reads a new queue.
     *
     * @param configured supplies the user properties that identify publishers
     */
    public static MessageQueueSettings created(Map<String, ?> tree, MessageQueuesSettings configured) {
        ValidationReport findings = new ValidationReport();
        String name = nameIn(tree, findings);
        if (!findings.concern(NAME) && !MessageQueueSettings.NAME.matcher(name).matches()) {
            findings.refuse(NAME, name, MessageQueueSettings.NAME_RULE);
        }
        return read(name, queue(tree, findings), new SettingsReader(findings, Guesses.HINTS, configured), findings);
    }

    /** Reads the output of {@link EffectiveConfiguration#queue}, and accepts any queue name. */
    public static MessageQueueSettings stored(Map<String, ?> tree) {
        ValidationReport findings = new ValidationReport();
        return read(
                nameIn(tree, findings), queue(tree, findings), new SettingsReader(findings, Guesses.HINTS), findings);
    }

    /** Replaces the settings of a queue: omitted ones get their defaults, except those in {@link #LASTING}. */
    public static MessageQueueSettings updated(
            MessageQueueSettings present, Map<String, ?> tree, MessageQueuesSettings configured) {
        return changed(present, LASTING, tree, configured);
    }

    /** Patches the settings of a queue: omitted ones keep their values. */
    public static MessageQueueSettings patched(
            MessageQueueSettings present, Map<String, ?> tree, MessageQueuesSettings configured) {
        return changed(present, Settings.QUEUE.byKey().keySet(), tree, configured);
    }

    private static MessageQueueSettings changed(
            MessageQueueSettings present,
            Collection<String> staying,
            Map<String, ?> tree,
            MessageQueuesSettings configured) {
        ValidationReport findings = new ValidationReport();
        String name = tree.containsKey(NAME) ? nameIn(tree, findings) : present.name();
        if (!findings.concern(NAME) && !name.equals(present.name())) {
            findings.refuse(NAME, name, "must be '" + present.name() + "' as in the path, and cannot be changed");
        }
        Map<String, Object> values = queue(EffectiveConfiguration.queue(present, Map.of()), findings);
        values.keySet().retainAll(staying);
        nullKeys("", tree).filter(key -> !LASTING.contains(key)).forEach(values::remove);
        if (!present.servesDevices()) {
            // Remove the values that merely equal the general default, because they would override the other defaults
            // of a patch that sets consumers = devices.
            values.entrySet()
                    .removeIf(entry -> WITH_DEVICE_DEFAULT.contains(entry.getKey())
                            && isDefault(entry.getKey(), entry.getValue()));
        }
        values.putAll(queue(tree, findings));
        return read(present.name(), values, new SettingsReader(findings, Guesses.HINTS, configured), findings);
    }

    /** The keys that are set to null, which selects their default as in a JSON Merge Patch. */
    private static Stream<String> nullKeys(String path, Map<?, ?> tree) {
        return tree.entrySet().stream().flatMap(entry -> {
            String key = SettingsTree.dotted(path, String.valueOf(entry.getKey()));
            if (entry.getValue() instanceof Map<?, ?> below) {
                return nullKeys(key, below);
            }
            return entry.getValue() == null ? Stream.of(key) : Stream.empty();
        });
    }

    private static boolean isDefault(String key, Object value) {
        return Objects.requireNonNull(Settings.QUEUE.byKey().get(key))
                .byDefault()
                .equals(value.toString());
    }

    /**
     * The warnings that a file would get for the way in which these values are written.
     *
     * @param before null for a new queue; values that only repeat its settings get no warning
     */
    public static List<String> warnings(
            Map<String, ?> tree, @Nullable MessageQueueSettings before, MessageQueueSettings after) {
        ValidationReport findings = new ValidationReport();
        Map<String, Object> values = queue(tree, findings);
        if (before != null) {
            Map<String, Object> present = queue(EffectiveConfiguration.queue(before, Map.of()), findings);
            values.entrySet()
                    .removeIf(entry -> entry.getValue().toString().equals(String.valueOf(present.get(entry.getKey()))));
        }
        values.put("is_lastvalue", after.lastValue());
        return warnings(Settings.QUEUE, values, findings);
    }

    /** The warnings that a file would get for the way in which these options of all queues are written. */
    public static List<String> warnings(Map<String, ?> options) {
        ValidationReport findings = new ValidationReport();
        return warnings(OPTIONS, uniform(OPTIONS, options, List.of("source"), findings), findings);
    }

    private static List<String> warnings(Settings<?> settings, Map<String, Object> values, ValidationReport findings) {
        new SettingsReader(findings, Guesses.HINTS).read(settings, values, "", Map.of(NAME, ""));
        values.forEach((key, value) -> {
            if (SitePlaceholders.occurIn(value.toString())
                    || VariableReference.nameIn(value.toString()).isPresent()) {
                findings.warn(
                        key
                                + " has a placeholder that only the configuration file replaces; write the value, or declare the queue there");
            }
        });
        return findings.notices().stream().map(Notice::text).toList();
    }

    /** Patches the options: omitted ones keep their values. */
    public static Options options(Options present, Map<String, ?> tree, MessageQueuesSettings configured) {
        ValidationReport findings = new ValidationReport();
        Map<String, Object> values = uniform(OPTIONS, tree, List.of("source"), findings);
        Map<String, Object> merged = uniform(OPTIONS, EffectiveConfiguration.options(present), List.of(), findings);
        for (String kind : List.of("auto_create.regular", "auto_create.lastvalue")) {
            Object itself = values.getOrDefault(kind, "");
            if (!itself.equals("") && !(itself instanceof Boolean)) {
                findings.refuse(kind, itself, "must be a map, or true or false");
                values.put(kind, false);
            }
            // Setting any key of an auto-create template replaces the whole template.
            if (values.keySet().stream().anyMatch(key -> key.startsWith(kind))) {
                merged.keySet().removeIf(key -> key.startsWith(kind));
            }
        }
        merged.putAll(values);
        Options options = new SettingsReader(findings, Guesses.HINTS, configured).read(OPTIONS, merged, "", Map.of());
        ConfigurationRules.check(options.autoCreate(), "auto_create", findings);
        findings.throwIfAny();
        return options;
    }

    private static String nameIn(Map<String, ?> tree, ValidationReport findings) {
        if (tree.get(NAME) instanceof String name && !name.isEmpty()) {
            return name;
        }
        findings.refuse(NAME, tree.get(NAME), "is required and must be text");
        return "";
    }

    private static Map<String, Object> queue(Map<String, ?> tree, ValidationReport findings) {
        return uniform(Settings.QUEUE, tree, BESIDE_QUEUE, findings);
    }

    private static Map<String, Object> uniform(
            Settings<?> settings, Map<String, ?> tree, List<String> beside, ValidationReport findings) {
        Map<String, Object> own = new LinkedHashMap<>(tree);
        own.keySet().removeAll(beside);
        return SettingsTree.of(settings, own, findings, Guesses.HINTS);
    }

    private static MessageQueueSettings read(
            String name, Map<String, Object> values, SettingsReader reader, ValidationReport findings) {
        MessageQueueSettings settings = reader.read(Settings.QUEUE, values, "", Map.of(NAME, name));
        findings.throwIfAny();
        return settings;
    }
}
