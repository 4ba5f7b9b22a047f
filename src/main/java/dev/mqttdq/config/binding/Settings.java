package dev.mqttdq.config.binding;

import static dev.mqttdq.config.binding.SettingsTree.dotted;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Setting.Form;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.value.Outbound;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.message.NearestName;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one section of a configuration. A record declares them with Spring Boot and Jakarta Validation
 * annotations:
 *
 * <ul>
 *   <li>each component is a setting, whose key is its name in snake case or {@code @Name}; a suffix of the key
 *       ({@code _s}, {@code _ms}) sets the unit;
 *   <li>without {@code @DefaultValue} it is required, unless it is {@code @Nullable};
 *   <li>{@code @Min}, {@code @Max} and {@code @Pattern} constrain it beyond its Java type ({@link SettingType}), and
 *       so does {@code @Syntax};
 *   <li>a default that depends on other settings is a row of {@link DerivedDefaults};
 *   <li>{@code Live} and {@link Outbound} limit the {@link ReloadEffect} of a change;
 *   <li>a record is a group, whose key and a dot prefix the keys of its settings; a map has items by name, and a list
 *       of records has them by position; a broker is referenced by name;
 *   <li>{@code @param} describes it; the reference page is generated from that text.
 * </ul>
 */
public final class Settings<R> {

    /** The EMQX plugin's names for the same settings. */
    public static final Map<String, String> ALIASES = Map.of(
            "queue_seg_bytes", "queue.seg_bytes",
            "limits.max_shard_message_count", "limits.max_message_count",
            "limits.max_shard_message_bytes", "limits.max_message_bytes");

    /** The key of the only setting outside a section. */
    public static final String DEFAULTS = "defaults";

    /** Record components that are not settings. */
    private static final Set<String> NO_SETTINGS = Set.of(
            "name", "certificates", "dataDir", "nodeName", "variables", "templates", "implied", "untyped", "notices");

    public static final Settings<Configuration> ALL = new Settings<>(Configuration.class);

    /** The settings that a configuration file may contain. */
    public static final Settings<Configuration> OF_FILE = new Settings<>(Configuration.class, "cluster", "engine");

    public static final Settings<MessageQueueSettings> QUEUE = new Settings<>(MessageQueueSettings.class);

    private final Class<R> type;

    private final Map<String, Setting> byComponent = new HashMap<>();
    private final Map<String, Setting> byKey = new LinkedHashMap<>();
    private final Map<String, String> keys = new HashMap<>();

    /**
     * @param given components that are not settings here
     */
    public Settings(Class<R> type, String... given) {
        this.type = type;
        RecordComponent[] components = type.getRecordComponents();
        Constructor<?> constructor = Records.constructor(type);
        for (int i = 0; i < components.length; i++) {
            String name = components[i].getName();

            if (!NO_SETTINGS.contains(name) && !List.of(given).contains(name)) {
                Setting setting = Setting.of(components[i], constructor.getParameters()[i]);
                byComponent.put(name, setting);
                if (setting.form() != Form.GROUP) {
                    byKey.put(setting.key(), setting);
                }
                if (setting.below() != null && !setting.hasItems()) {
                    setting.below().byKey.forEach((key, one) -> byKey.put(dotted(setting.key(), key), one.in(setting)));
                    setting.below()
                            .keys
                            .forEach((spelling, key) -> keys.put(
                                    dotted(NearestName.uniform(setting.key()), spelling), dotted(setting.key(), key)));
                }
            }
        }
        byKey.keySet().forEach(key -> keys.put(NearestName.uniform(key), key));
        ALIASES.forEach((alias, key) -> {
            if (byKey.containsKey(key)) {
                keys.put(NearestName.uniform(alias), key);
            }
        });
    }

    /** All settings by key; the keys of group members contain dots. */
    public Map<String, Setting> byKey() {
        return byKey;
    }

    /** Resolves a name in snake, kebab or camel case to its key; returns an unknown name unchanged. */
    public String key(String name) {
        return keys.getOrDefault(NearestName.uniform(name), name);
    }

    /**
     * Turns a key that starts with {@code listener} into the canonical {@code queues.listener}. The short form is
     * accepted because the listener serves bridges too.
     */
    public String withoutShortcut(String name) {
        return type == Configuration.class && section(name).equals(BrokerSettings.LISTENER) ? "queues." + name : name;
    }

    /** Whether the name is a prefix of longer keys. */
    public boolean isGroup(String name) {
        String group = NearestName.uniform(name) + ".";
        return name.isEmpty() || keys.keySet().stream().anyMatch(key -> key.startsWith(group));
    }

    /** The record of the group with this key, which is empty or ends with a dot; {@code Void} if it has none. */
    public Class<?> typeAt(String group) {
        for (Setting setting : byComponent.values()) {
            Settings<?> below = setting.below();
            if (below != null && group.startsWith(setting.key() + ".")) {
                return below.typeAt(group.substring(setting.key().length() + 1));
            }
            if (below != null && setting.key().isEmpty() && !group.isEmpty() && below.typeAt(group) != Void.class) {
                return below.typeAt(group);
            }
        }
        return group.isEmpty() ? type : Void.class;
    }

    /** The first part of a key. */
    public static String section(String key) {
        return key.replaceFirst("\\..*", "");
    }

    /**
     * Creates a record from values that are indexed by path and key, or by component name for components that are not
     * settings.
     */
    R create(String path, Map<String, ?> values) {
        return Records.create(type, component -> argument(path, component.getName(), values));
    }

    private @Nullable Object argument(String path, String component, Map<String, ?> values) {
        Setting setting = byComponent.get(component);
        String key = dotted(path, setting == null ? component : setting.key());
        Settings<?> group = setting == null || setting.hasItems() ? null : setting.below();
        if (group == null) {
            return values.get(key);
        }
        return Boolean.FALSE.equals(values.get(key)) ? null : group.create(key, values);
    }

    /** The most disruptive effect among the settings in which two records differ. */
    public ReloadEffect effectOfChange(R before, R after) {
        return byKey.values().stream()
                .filter(setting -> !Objects.equals(setting.value(before), setting.value(after)))
                .map(Setting::onReload)
                .max(Comparator.naturalOrder())
                .orElse(ReloadEffect.LIVE);
    }
}
