package dev.mqttdq.config.edit;

import static dev.mqttdq.config.binding.SettingsTree.map;
import static dev.mqttdq.config.settings.BrokerSettings.LISTENER;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Puts settings back under the keys that a file uses for them: aliases, kebab or camel case, and {@code listener} or
 * {@code queues.listener}. The inverse of {@link SettingsTree#of}. An instance handles one section.
 */
public final class WrittenKeys {

    private final Settings<?> settings;
    private final Map<String, Object> present;

    /** The wanted settings that have no place in the result yet. */
    private final Map<String, Object> remaining;

    private WrittenKeys(Settings<?> settings, Map<String, Object> written, Map<String, Object> wanted) {
        this.settings = settings;
        present = SettingsTree.of(settings, written);
        remaining = new LinkedHashMap<>(wanted);
    }

    /** A copy of a parsed file that has exactly the wanted settings. */
    public static Map<String, Object> apply(Map<String, Object> written, Map<String, Object> wanted) {
        return new WrittenKeys(Settings.OF_FILE, written, wanted).section(written);
    }

    private Map<String, Object> section(Map<String, Object> written) {
        Map<String, Object> kept = block("", written);
        Map<String, Object> added = SettingsTree.nested(settings, remaining);
        Map<String, Object> queues = map(added.get("queues"));
        if (queues.containsKey(LISTENER)
                && (written.containsKey(LISTENER) || !map(written.get("queues")).containsKey(LISTENER))) {
            added.put(LISTENER, queues.remove(LISTENER));
            added.remove("queues", Map.of());
        }
        return SettingsTree.merged(kept, added);
    }

    private Map<String, Object> block(String parent, Map<?, ?> written) {
        Map<String, Object> result = new LinkedHashMap<>();
        written.forEach((spelling, value) -> {
            Object next = value(settings.withoutShortcut(SettingsTree.dotted(parent, String.valueOf(spelling))), value);
            if (next != null) {
                result.put(String.valueOf(spelling), next);
            }
        });
        return result;
    }

    /** The value to write under this key; null if the key is to be removed. */
    private @Nullable Object value(String name, @Nullable Object written) {
        String key = settings.key(name);
        Setting setting = settings.byKey().get(key);
        if (written instanceof Map<?, ?> below && setting != null && setting.hasItems() && !setting.isList()) {
            return items(key, setting.below(), below);
        }
        if (written instanceof Map<?, ?> below && !below.isEmpty() && (setting == null || !setting.isList())) {
            Map<String, Object> block = block(name, below);
            return block.isEmpty() ? null : block;
        }
        Object wanted = remaining.remove(key);
        if (Objects.equals(wanted, present.get(key))) {
            return written;
        }
        if (wanted instanceof Map<?, ?>) {
            // The file has an empty value where named items are wanted. Remove it, and add the items with the remaining
            // settings.
            remaining.put(key, wanted);
            return null;
        }
        return wanted;
    }

    private Map<String, Object> items(String key, @Nullable Settings<?> item, Map<?, ?> written) {
        Map<String, Object> unplaced = new LinkedHashMap<>(map(remaining.remove(key)));
        Map<String, Object> result = new LinkedHashMap<>();
        written.forEach((name, value) -> {
            Object wanted = unplaced.remove(String.valueOf(name));
            if (wanted != null) {
                result.put(
                        String.valueOf(name),
                        item == null ? wanted : new WrittenKeys(item, map(value), map(wanted)).section(map(value)));
            }
        });
        if (!unplaced.isEmpty()) {
            remaining.put(key, unplaced);
        }
        return result;
    }
}
