package dev.mqttdq.config.binding;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Defaults;
import dev.mqttdq.config.value.ProcessText;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.TopicFilter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Binds a {@link SettingsTree} to records. Collects every problem and continues with a placeholder value. For a single
 * use.
 *
 * <p>A value that is exactly <code>${EMQXDQ_NAME}</code> is replaced by that environment variable, byte for byte. An
 * empty variable counts as set. The substituted keys are recorded, because any variable may hold a secret. Other values
 * may contain {@link SiteValues}.
 */
public final class SettingsReader {

    private static final String REMOTES = "remotes";

    /** Release 9966f4f allowed a remote named like the local broker; as a destination, the remote wins. */
    private static final String SHADOWING = REMOTES + "." + BrokerSettings.LOCAL;

    private static final Settings<BrokerSettings> BROKER = new Settings<>(BrokerSettings.class);

    /** The settings that a record's constructor can replace, so that no later rule sees the written value. */
    private static final Map<String, String> OVERRIDDEN = Map.of(
            "pool_size", "with batch.topic or the profile azure-iot-hub, which use one connection",
            "connections", "with clientid, which uses one connection",
            "proto_ver", "with a profile that supports only MQTT 3.1.1",
            "key_expression", "without is_lastvalue = true or auto_create.lastvalue");

    /** The listener in the role of a source broker, with all defaults. */
    public static final BrokerSettings LISTENER =
            standIn(BrokerSettings.LISTENER).withServer(BrokerSettings.LISTENER_ADDRESS);

    private final Findings findings;
    private final Function<String, @Nullable String> environment;
    private final Function<String, @Nullable String> environmentOfGrants;
    private final Path dataDir;
    private final Map<String, String> variables = new HashMap<>();

    /** The brokers that bridges may refer to, once they are read. */
    private final Map<String, Object> brokers = new HashMap<>();

    /** Whether the local broker reports the publisher of a message, which is then the default key expression. */
    private boolean publisherIsTold;

    private @Nullable Object shadowing;

    /** Read before all other settings. */
    private Defaults defaults = Defaults.V1;

    /** The keys of the allow rules that have been read. */
    private final Set<String> allowRuleKeys = new HashSet<>();

    private final Set<String> implied = new HashSet<>();
    private final Set<String> untyped = new HashSet<>();
    private final Map<String, Object> templates = new HashMap<>();
    private final SiteValues site;
    private boolean sharesSessions;

    /**
     * @param environment the environment variables, by name
     * @param environmentOfGrants the same for the listener's users and allow rules, which must keep no removed value
     * @param sharesSessions true if instances share their subscriptions, whatever the cluster and engine settings say
     */
    public SettingsReader(
            Findings findings,
            Function<String, @Nullable String> environment,
            Function<String, @Nullable String> environmentOfGrants,
            Path dataDir,
            SiteValues site,
            boolean sharesSessions) {
        this.sharesSessions = sharesSessions;
        this.site = site;
        this.findings = findings;
        this.environment = environment;
        this.environmentOfGrants = environmentOfGrants;
        this.dataDir = dataDir;
    }

    /** Creates a reader without variable substitution, for settings that do not come from the configuration. */
    public SettingsReader(Findings findings) {
        this(
                findings,
                name -> "${" + name + "}",
                name -> "${" + name + "}",
                Path.of(""),
                new SiteValues(SitePlaceholders.NODE, () -> SitePlaceholders.SITE_ID),
                false);
    }

    /**
     * Creates a reader without variable substitution, for queues that are created in addition to the configured ones.
     */
    public SettingsReader(Findings findings, MessageQueuesSettings configured) {
        this(findings);
        publisherIsTold = configured.fromProperty() != null;
        defaults = configured.defaults();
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
        Spellings.expandUrl(tree, path.isEmpty() ? "local." : "", path, findings);
        Map<String, Object> values = new HashMap<>(given);
        publisherIsTold |= !tree.getOrDefault("queues.from_property", "").equals("");
        sharesSessions |= isClustered(tree);
        String name = String.valueOf(given.get("name"));
        settings.byKey().forEach((key, setting) -> {
            String place = SettingsTree.dotted(path, key);
            boolean isRule = setting.component().getDeclaringRecord() == Rule.class;
            if (isRule && Boolean.TRUE.equals(values.get("allow"))) {
                allowRuleKeys.add(place);
            }
            Object raw = writtenOrImplied(setting, tree, values, place);
            Object value = switch (setting.form()) {
                case ITEMS -> items(setting, SettingsTree.map(raw), place);
                case LIST -> list(setting, raw, place);
                case OPTION -> value(setting, option(setting, tree, values), place, name);
                default -> value(setting, raw, place, name);
            };
            if (isRule && variables.containsKey(place)) {
                value = selector(value, place, allowRuleKeys.contains(place));
            }
            boolean isBroker = setting.component().getType() == BrokerSettings.class;
            values.put(key, isBroker ? broker(Objects.requireNonNull(value), place, path) : value);
            if (value instanceof Defaults chosen) {
                defaults = chosen;
            }
            if (place.equals(Configuration.LOCAL_SERVER) && (raw == null || raw.equals(""))) {
                implied.add(place);
            }
            if (place.equals(REMOTES)) {
                brokers.putAll(SettingsTree.map(value));
                shadowing = brokers.put(BrokerSettings.LOCAL, BROKER.create(BrokerSettings.LOCAL, values));
            }
        });
        // Components that are derived while reading. The record is the whole configuration, or its queues section.
        values.put("implied", Set.copyOf(implied));
        for (String section : List.of("", "queues.")) {
            values.putIfAbsent(section + "untyped", Set.copyOf(untyped));
            values.putIfAbsent(section + Settings.DEFAULTS, defaults);
        }
        R record = settings.create("", values);
        settings.byKey().forEach((key, setting) -> {
            String cause = OVERRIDDEN.get(key.substring(key.lastIndexOf('.') + 1));
            if (cause != null
                    && tree.containsKey(key)
                    && !tree.get(key).toString().equals(setting.byDefault())
                    && !Objects.equals(values.get(key), setting.value(record))) {
                findings.warn(SettingsTree.dotted(path, key) + " has no effect " + cause);
            }
        });
        return record;
    }

    /** An empty selector matches every client. A variable without a value must not widen an allow rule like that. */
    private @Nullable Object selector(@Nullable Object value, String key, boolean allows) {
        if (value == null) {
            findings.warn(key + " names an empty environment variable, so the rule "
                    + (allows ? "matches nobody" : "denies its topics regardless of that name") + "; set the variable");
        }
        boolean isMissing = value == null || value.equals(variables.get(key));
        return allows && isMissing ? Rule.NOBODY : value;
    }

    /** Looks ahead, because the local broker is read before these settings. */
    private boolean isClustered(Map<String, Object> tree) {
        String engine = String.valueOf(tree.get("engine.type"));
        return Spellings.word(tree.getOrDefault("cluster.enabled", ""), List.of())
                        .equals("true")
                || SettingType.label(EngineSettings.Type.KAFKA)
                        .equalsIgnoreCase(
                                VariableReference.nameIn(engine).isPresent()
                                        ? environment.apply(
                                                VariableReference.nameIn(engine).get())
                                        : engine);
    }

    /** Null selects the default of v1. */
    private @Nullable Object writtenOrImplied(
            Setting setting, Map<String, Object> tree, Map<String, Object> values, String place) {
        Object raw = tree.get(setting.key());
        if (raw != null && !raw.equals("")) {
            return raw;
        }
        if (!V2Defaults.covers(setting)) {
            String forDevices = DeviceDefaults.of(setting, values);
            return forDevices == null ? raw : forDevices;
        }
        implied.add(place);
        String byDefault =
                defaults == Defaults.V2 ? V2Defaults.of(setting, tree, values, site.siteId(), sharesSessions) : null;
        if (setting.key().equals("is_lastvalue") && "false".equals(byDefault)) {
            untyped.add(String.valueOf(values.get("name")));
        }
        return byDefault == null ? raw : byDefault;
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
        (path.endsWith("declare") ? withOutcomeQueueDefaults(raw, path) : raw).forEach((name, item) -> {
            String key = SettingsTree.item(path, name);
            Object read = setting.below() == null
                    ? value(setting, item.equals("") ? null : item, key, name)
                    : read(
                            setting.below(),
                            SettingsTree.map(item),
                            key,
                            key.equals(SHADOWING) ? Map.of("name", name, "shadowsLocal", true) : Map.of("name", name));
            items.put(name, Objects.requireNonNull(read));
        });
        return Collections.unmodifiableMap(items);
    }

    /** An outcome queue without a filter holds records of any topic, and subscribes nowhere. */
    private Map<String, Object> withOutcomeQueueDefaults(Map<String, Object> declared, String path) {
        Map<String, Object> queues = new LinkedHashMap<>(declared);
        for (Object queue : declared.values()) {
            String name =
                    SettingsTree.map(queue).getOrDefault("outcome_queue", "").toString();
            Map<String, Object> target = new HashMap<>(SettingsTree.map(queues.get(name)));
            if (queues.containsKey(name) && !target.containsKey("topic_filter")) {
                target.put("topic_filter", "#");
                Object source = target.put("source", MessageQueueSettings.NO_SOURCE);
                if (source != null && !source.equals(MessageQueueSettings.NO_SOURCE)) {
                    findings.warn(SettingsTree.item(path, name) + ".source has no effect without topic_filter");
                }
                queues.put(name, target);
            }
        }
        return queues;
    }

    private Object broker(Object name, String key, String bridge) {
        boolean shadowed = shadowing != null && name.equals(BrokerSettings.LOCAL) && key.endsWith(".remote");
        Object broker = shadowed ? shadowing : brokers.get(name);
        if (broker == null && name.equals(BrokerSettings.LISTENER)) {
            if (key.endsWith(".source")) {
                return LISTENER;
            }
            findings.refuse(
                    key,
                    name,
                    "must be a broker; to deliver to the listener's clients, declare a message queue with this source");
        }
        if (broker == null && !findings.concern(key)) {
            Object shown = variables.getOrDefault(key, name.toString());
            String field = key.substring(bridge.length() + 1);
            Stream<String> listener = key.endsWith(".source") ? Stream.of(BrokerSettings.LISTENER) : Stream.empty();
            String hint = Stream.concat(brokers.keySet().stream().sorted(), listener)
                    .filter(known ->
                            known.equalsIgnoreCase(shown.toString()) || NearestName.isTypo(shown.toString(), known))
                    .findFirst()
                    .map(known -> "; the nearest known name is '" + known + "'")
                    .orElse("");
            findings.refuse(
                    bridge, field + " '" + Findings.shown(shown.toString()) + "' not found in remotes config" + hint);
        }
        return broker == null ? standIn(name) : broker;
    }

    private static BrokerSettings standIn(Object name) {
        return new SettingsReader(new Findings()).read(BROKER, Map.of("server", "localhost"), "", Map.of("name", name));
    }

    /**
     * Whether a subscription auto-creates a queue of this type: as set explicitly, else if any of the type's settings
     * is present, else if it is the default type. The name and filter, which come from the subscription, get
     * placeholders.
     */
    private Object option(Setting setting, Map<String, Object> tree, Map<String, Object> values) {
        String group = setting.key() + ".";
        boolean lastValue = setting.component().getName().equals("lastValue");
        values.putAll(Map.of(
                group + "name", "", group + "topicFilter", new TopicFilter("#"), group + "lastValue", lastValue));
        Object itself = tree.getOrDefault(setting.key(), "");
        boolean isThere = tree.keySet().stream().anyMatch(key -> key.startsWith(setting.key()));
        if (tree.keySet().stream().noneMatch(key -> key.contains("auto_create"))) {
            implied.add("queues.auto_create");
        }
        boolean isDefaultType = defaults == Defaults.V1
                ? lastValue
                : !lastValue && tree.keySet().stream().noneMatch(key -> key.contains("auto_create.lastvalue"));
        return itself.equals("") ? isThere || isDefaultType : itself;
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
                warnOfValue(setting, key, value, parsed);
                if (!value.equals("") || setting.byDefault().isEmpty()) {
                    return parsed;
                }
            } else if (setting.required()) {
                findings.refuse(key, "is required and " + type.allowed() + hintForMissing(key));
            }
        } catch (IllegalArgumentException e) {
            boolean isSecret = type.kind() == SettingType.Kind.SECRET;
            Object shown = isSecret ? null : variables.getOrDefault(key, String.valueOf(raw));
            findings.refuse(
                    key,
                    shown,
                    RefusalCause.describe(e, setting, Objects.requireNonNull(value), variables.containsKey(key)));
        }
        return setting.required() || isOptional ? type.standIn() : parsed(setting, byDefault(setting, item), key);
    }

    private static String hintForMissing(String key) {
        if (key.matches(".*\\.(filter_topic|topic_filter)")) {
            // A bare # leaves the key without a value in YAML.
            return "; put a # in quotes, or it starts a comment";
        }
        return key.endsWith(".remote") ? "; name one of the remotes, or write remote = local for the local broker" : "";
    }

    private void warnOfValue(Setting setting, String key, Object written, Object parsed) {
        if (implied.contains(key)) {
            return;
        }
        boolean fromVariable = variables.containsKey(key);
        if (ProcessText.isCorrupted(written.toString())) {
            findings.warn(key + " " + ProcessText.problem());
        }
        StrayPlaceholders.in(setting, written, fromVariable).ifPresent(phrase -> findings.warn(key + " " + phrase));
        UnitWarnings.of(setting, written, parsed)
                .map(phrase -> fromVariable ? "has an implausible or ambiguous unit in its variable" : phrase)
                .ifPresent(phrase -> findings.warn(key + " " + phrase));
        if (parsed instanceof Path && written.toString().chars().anyMatch(Character::isISOControl)) {
            findings.warn(
                    key + " has a control character; a backslash in double quotes starts an escape such as \\t, so"
                            + " write / or \\\\");
        }
    }

    /** A variable is used verbatim, and an implied value derives from one that was already read. */
    private Object withSiteValues(Setting setting, Object written, String key) {
        if (variables.containsKey(key) || implied.contains(key)) {
            return written;
        }
        Object value = site.replaceIn(setting, key, written, sharesSessions, findings);
        if (!value.equals(written)) {
            templates.put(key, written);
        }
        return value;
    }

    private String byDefault(Setting setting, String item) {
        return publisherIsTold && setting.component().getName().equals("keyExpression")
                ? "message.from"
                : setting.byDefault().replace("<name>", item);
    }

    private Object parsed(Setting setting, Object value, String key) {
        Object parsed = Objects.requireNonNull(setting.type()).parser().apply(value);
        if (parsed instanceof ServerAddress address) {
            return address.from(variables.get(key));
        }
        if (parsed instanceof ProxyAddress proxy) {
            return proxy.from(variables.get(key));
        }
        return setting.component().getName().equals("baseDir")
                ? dataDir.resolve((Path) parsed).normalize()
                : parsed;
    }

    private String resolved(String key, String text) {
        Optional<String> name = VariableReference.nameIn(text);
        if (name.isEmpty()) {
            return text;
        }
        variables.put(key, text);
        boolean grantsAccess = key.startsWith(Listener.KEY + ".users") || allowRuleKeys.contains(key);
        String value = (grantsAccess ? environmentOfGrants : environment).apply(name.get());
        if (value == null) {
            findings.note(Level.ERROR, key + " names the environment variable " + name.get() + ", which is not set");
        }
        return value == null ? text : value;
    }
}
