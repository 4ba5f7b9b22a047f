package dev.mqttdq.config.edit;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.message.NearestName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies the removals of a JSON Merge Patch (RFC 7396), whichever way it and the file spell their keys. */
public final class MergePatch {

    private MergePatch() {}

    /**
     * Removes the settings and items that the patch sets to null.
     *
     * @param values a {@link SettingsTree} of the file, which is changed
     * @return the rest of the patch, to be merged. It keeps unknown keys, so that they are reported.
     */
    public static Map<String, Object> applyRemovals(Map<String, Object> patch, Map<String, Object> values) {
        return inSection(Settings.OF_FILE, "", patch, values);
    }

    private static Map<String, Object> inSection(
            Settings<?> settings, String prefix, Map<?, ?> patch, Map<String, Object> values) {
        Map<String, Object> rest = new LinkedHashMap<>();
        patch.forEach((written, value) -> {
            String member = String.valueOf(written);
            String name = settings.withoutShortcut(SettingsTree.dotted(prefix, member));
            Setting setting = settings.byKey().get(settings.key(name));
            boolean isKnown = setting != null || settings.isGroup(name);
            // A settings tree omits an empty list of sections, so merging one would keep the present list.
            boolean isEmptyList = setting != null
                    && setting.hasItems()
                    && setting.isList()
                    && List.of().equals(value);
            if (isKnown && (value == null || isEmptyList)) {
                remove(settings.key(name), values);
            } else if (!isKnown || !(value instanceof Map<?, ?> below) || below.isEmpty()) {
                rest.put(member, value);
            } else if (setting == null || setting.form() == Setting.Form.OPTION) {
                // The patch gives this option settings of its own, which replace a plain true or false in the file.
                if (setting != null) {
                    values.replace(settings.key(name), "");
                }
                putUnlessEmpty(rest, member, inSection(settings, name, below, values));
            } else if (setting.form() == Setting.Form.ITEMS) {
                putUnlessEmpty(rest, member, inItems(setting.below(), below, mutable(values.get(settings.key(name)))));
            } else {
                rest.put(member, value);
            }
        });
        return rest;
    }

    /** @param settings those of one item; null if it is a single value */
    private static Map<String, Object> inItems(
            @Nullable Settings<?> settings, Map<?, ?> patch, Map<String, Object> items) {
        Map<String, Object> rest = new LinkedHashMap<>();
        patch.forEach((written, value) -> {
            String name = String.valueOf(written);
            if (value == null) {
                items.remove(name);
            } else if (settings != null && value instanceof Map<?, ?> below) {
                rest.put(name, inSection(settings, "", below, mutable(items.get(name))));
            } else {
                rest.put(name, value);
            }
        });
        return rest;
    }

    private static void remove(String key, Map<String, Object> values) {
        String group = NearestName.uniform(key) + ".";
        values.keySet().removeIf(present -> (NearestName.uniform(present) + ".").startsWith(group));
    }

    private static void putUnlessEmpty(Map<String, Object> tree, String key, Map<String, Object> below) {
        if (!below.isEmpty()) {
            tree.put(key, below);
        }
    }

    private static Map<String, Object> mutable(@Nullable Object value) {
        return value instanceof Map<?, ?> ? SettingsTree.map(value) : new LinkedHashMap<>();
    }
}
