package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.InDataDirectory;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.TopicFilters;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Binds a {@link SettingsTree} to records. Collects every problem and continues with a placeholder value. Each loading
 * of a configuration uses a new instance.
 *
 * <p>A value that is exactly <code>${EMQXDQ_NAME}</code> is replaced by that environment variable, byte for byte. An
 * empty variable counts as set. The substituted keys are recorded, because any variable may hold a secret. Other values
 * may contain {@link SiteValues}.
 *
 * <p>This class has no rules for particular settings. {@link DerivedDefaults}, {@link BrokerReferences},
 * {@link AccessGrants} and {@link OverriddenSettings} hold those.
 */
public final class SettingsReader {

    private final ValidationReport findings;
    private final Hints hints;
    private final Function<String, @Nullable String> environment;
    private final Function<String, @Nullable String> environmentOfGrants;
    private final Path dataDir;
    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, Object> templates = new HashMap<>();
    private final SiteValues site;

    /**
     * Whether settings that delete messages need a unit. It is false for queues from the REST API, which accepts plain
     * milliseconds as EMQX does, and for the stored definitions of such queues.
     */
    private boolean requiresUnits = true;

    private final DerivedDefaults defaults;
    private final BrokerReferences brokers;
    private final AccessGrants grants;

    /**
     * @param environment the environment variables, by name
     * @param environmentOfGrants the same for the listener's users and allow rules. Unlike {@code environment}, it must
     *     not remember the value of a variable that was removed.
     * @param clustered true if instances share their subscriptions, whatever the cluster settings say
     */
    public SettingsReader(
            ValidationReport findings,
            Hints hints,
            Function<String, @Nullable String> environment,
            Function<String, @Nullable String> environmentOfGrants,
            Path dataDir,
            SiteValues site,
            boolean clustered) {
        this.site = site;
        this.findings = findings;
        this.hints = hints;
        this.environment = environment;
        this.environmentOfGrants = environmentOfGrants;
        this.dataDir = dataDir;
        defaults = new DerivedDefaults(findings, environment, site, clustered);
        brokers = new BrokerReferences(findings, variables);
        grants = new AccessGrants(findings, variables);
    }

    /** Creates a reader without variable substitution, for settings that do not come from the configuration. */
    public SettingsReader(ValidationReport findings, Hints hints) {
        this(
                findings,
                hints,
                name -> "${" + name + "}",
                name -> "${" + name + "}",
                Path.of(""),
                new SiteValues(
                        SitePlaceholders.NODE, () -> SitePlaceholders.SITE_ID, prefix -> BrokerSettings.COMMON_PREFIX),
                false);
        requiresUnits = false;
    }

    /**
     * Creates a reader without variable substitution, for queues that are created in addition to the configured ones.
     */
    public SettingsReader(ValidationReport findings, Hints hints, MessageQueuesSettings configured) {
        this(findings, hints);
        defaults.inherit(configured);
    }

    /** The variable references by key; complete once everything has been read. */
    public Map<String, String> variables() {
        return Collections.unmodifiableMap(variables);
    }

    /**
     * The written form of the values that contain {@link SiteValues}, by key; complete once everything has been read.
     */
    public Map<String, Object> templates() {
        return Collections.unmodifiableMap(templates);
    }

    /**
     * Reads the settings of one record.
     *
     * @param path the record's position in the configuration
     * @param given the components that are not settings
     */
    public <R> R read(Settings<R> settings, Map<String, Object> written, String path, Map<String, ?> given) {
        Map<String, Object> tree = new HashMap<>(written);
        brokers.expandUrl(tree, path, environment);
        defaults.lookAhead(tree);
        Map<String, Object> values = new HashMap<>(given);
        String name = String.valueOf(given.get("name"));
        settings.byKey().forEach((key, setting) -> {
            String place = SettingsTree.dotted(path, key);
            grants.beforeReading(setting, place, values);
            Object raw = defaults.writtenOrDerived(setting, tree, values, place);
            Object value = switch (setting.form()) {
                case ITEMS -> items(setting, SettingsTree.map(raw), place);
                case LIST -> list(setting, raw, place);
                case OPTION -> value(setting, defaults.option(setting, tree, values), place, name);
                default -> value(setting, raw, place, name);
            };
            value = grants.narrowed(setting, place, value);
            if (setting.refersToBroker()) {
                value = brokers.resolve(Objects.requireNonNull(value), place, path);
            }
            values.put(key, value);
            brokers.afterReading(place, value, values);
        });
        defaults.addComponents(values);
        R record = settings.create("", values);
        OverriddenSettings.warn(settings, tree, values, record, path, findings);
        return record;
    }

    private List<Object> list(Setting setting, @Nullable Object raw, String path) {
        List<Object> sections = new ArrayList<>();
        for (Object section : raw instanceof List<?> several ? several : List.of()) {
            String key = path + "[" + sections.size() + "]";
            sections.add(read(Objects.requireNonNull(setting.below()), SettingsTree.map(section), key, Map.of()));
        }
        return List.copyOf(sections);
    }

    private Map<String, Object> items(Setting setting, Map<String, Object> raw, String path) {
        Map<String, Object> items = new TreeMap<>();
        Settings<?> below = setting.below();
        defaults.completeItems(raw, path).forEach((name, item) -> {
            String key = SettingsTree.item(path, name);
            Object read;
            if (below == null) {
                read = value(setting, item.equals("") ? null : item, key, name);
            } else {
                read = read(below, SettingsTree.map(item), key, Map.of("name", name));
            }
            items.put(name, Objects.requireNonNull(read));
        });
        return Collections.unmodifiableMap(items);
    }

    private @Nullable Object value(Setting setting, @Nullable Object raw, String key, String item) {
        SettingType type = Objects.requireNonNull(setting.type());
        boolean isOptional = setting.nullable() && setting.byDefault().isEmpty();
        Object value = raw instanceof String text && type.takesVariables() ? resolved(key, text) : raw;
        try {
            // An empty string means unset, or the default.
            if (isOptional && (value == null || value.equals(""))) {
                return null;
            }
            if (value != null) {
                Object parsed = parsed(setting, withSiteValues(setting, value, key), key);
                if (parsed instanceof TopicFilters filters && filters.all().size() > TopicFilters.MAX_CONFIGURED) {
                    findings.mistake(
                            key,
                            "must have at most " + TopicFilters.MAX_CONFIGURED
                                    + " filters; use wildcards, or several bridges");
                }
                if (findings.concern(key) && parsed instanceof TopicFilters) {
                    return type.standIn();
                }
                warnOfValue(setting, key, value, parsed);
                if (!value.equals("") || setting.byDefault().isEmpty()) {
                    return parsed;
                }
            } else if (setting.required()) {
                findings.refuse(key, "is required and " + type.allowed() + hints.missingValue(key));
            }
        } catch (IllegalArgumentException e) {
            boolean isSecret = type.kind() == SettingType.Kind.SECRET;
            Object shown = isSecret ? null : variables.getOrDefault(key, String.valueOf(raw));
            // A reference to an unset variable is not a valid value. A check for another machine skips that error,
            // because that machine may set the variable.
            boolean isUnset = variables.containsKey(key) && Objects.equals(value, raw);
            if (!isUnset || mayCheckVariable(key)) {
                findings.refuse(
                        key,
                        shown,
                        hints.refusedValue(e, setting, Objects.requireNonNull(value), variables.containsKey(key)));
            } else if (isOptional) {
                return null;
            }
        }
        if (setting.required() || isOptional) {
            return type.standIn();
        }
        return parsed(setting, defaults.fallback(setting, item), key);
    }

    private void warnOfValue(Setting setting, String key, Object written, Object parsed) {
        if (defaults.isImplied(key)) {
            return;
        }
        if (requiresUnits && RequiredUnits.lacksUnit(setting, written)) {
            findings.mistake(key, RequiredUnits.unitRequirement(setting));
        } else {
            hints.oddValue(setting, written, parsed, variables.containsKey(key))
                    .forEach(phrase -> findings.warn(key + " " + phrase));
        }
        if (parsed instanceof Path && written.toString().chars().anyMatch(Character::isISOControl)) {
            findings.warn(
                    key + " has a control character; a backslash in double quotes starts an escape such as \\t, so"
                            + " write / or \\\\");
        }
    }

    /**
     * Replaces the site placeholders in a value. It skips a value from a variable, which is used verbatim, and a
     * derived default, which comes from values that were already replaced.
     */
    private Object withSiteValues(Setting setting, Object written, String key) {
        if (variables.containsKey(key) || defaults.isImplied(key)) {
            return written;
        }
        Object value = site.replaceIn(setting, key, written, defaults.sharesSessions(), findings);
        if (!value.equals(written)) {
            templates.put(key, written);
        }
        return value;
    }

    private Object parsed(Setting setting, Object value, String key) {
        Object parsed = Objects.requireNonNull(setting.type()).parse(value);
        if (parsed instanceof ServerAddress address) {
            return address.from(variables.get(key));
        }
        if (parsed instanceof ProxyAddress proxy) {
            return proxy.from(variables.get(key));
        }
        if (setting.component().isAnnotationPresent(InDataDirectory.class)) {
            return dataDir.resolve((Path) parsed).normalize();
        }
        return parsed;
    }

    private boolean mayCheckVariable(String key) {
        return findings.mayCheckMachine(key + ": the value of " + variables.get(key));
    }

    private String resolved(String key, String text) {
        Optional<String> name = VariableReference.nameIn(text);
        if (name.isEmpty()) {
            return text;
        }
        variables.put(key, text);
        String value = (grants.grantsAccess(key) ? environmentOfGrants : environment).apply(name.get());
        if (value == null && mayCheckVariable(key)) {
            findings.note(Level.ERROR, key + " names the environment variable " + name.get() + ", which is not set");
        }
        if (value == null) {
            return text;
        }
        return brokers.isServer(key) ? Spellings.addressOf(value) : value;
    }
}
