package dev.mqttdq.config.binding;

import dev.mqttdq.config.binding.Setting.Form;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.value.DisplayKeys;
import jakarta.validation.constraints.Pattern;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one source, by key, with a nested map for each named item: <code>{"local.server": …, "bridges":
 * {"to-cloud": {"queue.sync": …}}}</code>. Normalizes any tree to that form and reports unknown keys. The names of
 * bridges and other items stay unchanged. An instance handles one tree.
 */
public final class SettingsTree {

    /**
     * Matches a key that continues after {@code password} or {@code secret}. The parser has then made part of an
     * unquoted password into a key, which no message may show.
     */
    private static final java.util.regex.Pattern KEY_WITH_SECRET =
            java.util.regex.Pattern.compile("(?is)((?:[\\w.-]*\\.)??(?:password|secret))(?!\\.file$)[^\\w-].*");

    private final ValidationReport findings;
    private final Hints hints;
    private final Map<?, ?> root;

    /** The keys that lead to the current value, as they are written. */
    private final Deque<String> position = new ArrayDeque<>();

    /**
     * The keys, as they are written, at which each setting was first set. An error about a repeated setting names them.
     */
    private final Map<String, List<String>> firstPositions = new HashMap<>();

    private SettingsTree(Map<?, ?> root, ValidationReport findings, Hints hints) {
        this.hints = hints;
        this.root = root;
        this.findings = findings;
    }

    /** The known settings of a tree whose problems are reported elsewhere. */
    public static Map<String, Object> of(Settings<?> settings, Map<?, ?> tree) {
        return of(settings, tree, new ValidationReport(), Hints.NONE);
    }

    public static Map<String, Object> of(Settings<?> settings, Map<?, ?> tree, ValidationReport findings, Hints hints) {
        Map<String, Object> values = new LinkedHashMap<>();
        if (tree instanceof ParsedFile file) {
            file.report(findings);
        }
        new SettingsTree(tree, findings, hints).add(settings, "", tree, values, "");
        return values;
    }

    /** Merges a source of higher precedence over another, value by value; lists are replaced as a whole. */
    public static Map<String, Object> merged(Map<String, Object> lower, Map<String, Object> higher) {
        Map<String, Object> merged = new LinkedHashMap<>(lower);
        higher.forEach((key, value) -> merged.merge(
                key,
                value,
                (old, now) -> old instanceof Map<?, ?> && now instanceof Map<?, ?> ? merged(map(old), map(now)) : now));
        return merged;
    }

    /** Each value by its whole key, such as {@code bridges.to-cloud.queue.sync}. A list is one value. */
    public static Map<String, Object> leaves(Map<String, Object> tree) {
        Map<String, Object> leaves = new TreeMap<>();
        tree.forEach((key, value) -> {
            if (value instanceof Map<?, ?>) {
                leaves(map(value)).forEach((below, leaf) -> leaves.put(dotted(key, below), leaf));
            } else {
                leaves.put(key, value);
            }
        });
        return leaves;
    }

    /** Converts groups to nested maps, as users write them. */
    public static Map<String, Object> nested(Settings<?> settings, Map<String, Object> values) {
        Map<String, Object> tree = new LinkedHashMap<>();
        values.forEach((key, value) -> {
            Setting setting = settings.byKey().get(key);
            Settings<?> below = setting == null || !setting.hasItems() ? null : setting.below();
            if (below != null && value instanceof List<?> list) {
                put(tree, key, list.stream().map(one -> nested(below, map(one))).toList());
            } else if (below != null) {
                Map<String, Object> items = new LinkedHashMap<>(map(value));
                items.replaceAll((name, item) -> nested(below, map(item)));
                put(tree, key, items);
            } else {
                put(tree, key, value);
            }
        });
        return tree;
    }

    /** Puts a value at the path given by its dotted key. */
    static void put(Map<String, Object> tree, String key, Object value) {
        int dot = key.indexOf('.');
        if (dot < 0) {
            tree.putIfAbsent(key, value);
        } else {
            put(below(tree, key.substring(0, dot)), key.substring(dot + 1), value);
        }
    }

    /** The map below a key; created if it is absent. */
    public static Map<String, Object> below(Map<String, Object> tree, String key) {
        return map(tree.compute(key, (name, old) -> old instanceof Map<?, ?> ? old : new LinkedHashMap<>()));
    }

    /** Casts a value to a tree; returns an empty tree if it is not a map. */
    @SuppressWarnings("unchecked") // the trees of this class have string keys
    public static Map<String, Object> map(@Nullable Object value) {
        return value instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
    }

    public static String dotted(String path, String key) {
        return path.isEmpty() || key.isEmpty() ? path + key : path + "." + key;
    }

    public static String item(String path, String name) {
        return name.indexOf('.') < 0 ? dotted(path, name) : path + "[" + name + "]";
    }

    /**
     * Sets the value at the end of a path. It is stored under an empty name, because longer paths may continue from
     * there.
     */
    public static void insert(Map<String, Object> tree, List<String> path, @Nullable Object value) {
        Map<String, Object> at = tree;
        for (String element : path) {
            at = below(at, element);
        }
        at.put("", value);
    }

    /** Unwraps an inserted value, if no longer path continues from it. */
    private static @Nullable Object itself(@Nullable Object value) {
        boolean isAlone = value instanceof Map<?, ?> map && map.size() == 1 && map.containsKey("");
        return isAlone && !(map(value).get("") instanceof Map<?, ?>)
                ? map(value).get("")
                : value;
    }

    private static boolean isEmpty(@Nullable Object value) {
        return value == null || value.equals("") || value.equals(Map.of());
    }

    private void add(
            Settings<?> settings, String name, @Nullable Object given, Map<String, Object> values, String path) {
        String key = settings.key(name);
        Setting setting = settings.byKey().get(key);
        boolean isList = setting != null && setting.isList();
        Object value = isList ? listed(itself(given), dotted(path, key)) : itself(given);
        Matcher secret = KEY_WITH_SECRET.matcher(name);
        if (setting != null && setting.hasItems()) {
            addItems(setting, value, values, dotted(path, key));
        } else if (value instanceof Map<?, ?> map && !map.isEmpty()) {
            descend(
                    map,
                    (below, one) -> add(settings, settings.withoutShortcut(dotted(name, below)), one, values, path));
        } else if (setting != null) {
            // An option without settings still counts as present.
            Object plain = value instanceof Map<?, ?> || setting.form() == Form.OPTION && value == null ? "" : value;
            if (plain != null) {
                requireOnce(dotted(path, key), values.put(key, plain) != null);
            }
        } else if (secret.matches()) {
            findings.refuse(dotted(path, secret.group(1)), "must be one text value; put it in quotes");
        } else if (!settings.isGroup(name)) {
            // Do not show the value: the key may be a mistyped password key.
            findings.refuse(dotted(path, name), DisplayKeys.shorten(hints.unknownKey(settings, name, value)));
        } else if (!isEmpty(value)) {
            String main = Stream.of(
                            ".enable",
                            ".enabled",
                            ".server",
                            ".at",
                            ".source",
                            ".topic",
                            ".port",
                            ".bundle",
                            ".regular")
                    .map(name::concat)
                    .filter(settings.byKey()::containsKey)
                    .min(Comparator.comparing(one -> !accepts(settings, one, value)))
                    .map(one -> "; its main setting is '" + DisplayKeys.shorten(one) + "'")
                    .orElse("");
            findings.refuse(dotted(path, name), "must be a map" + main);
        } else if (!name.isEmpty()) {
            below(values, name);
        }
    }

    private void descend(Map<?, ?> map, BiConsumer<String, @Nullable Object> action) {
        map.forEach((key, value) -> {
            position.addLast(String.valueOf(key));
            action.accept(String.valueOf(key), value);
            position.removeLast();
        });
    }

    private void requireOnce(String key, boolean isRepeated) {
        List<String> here = List.copyOf(position);
        List<String> first = firstPositions.computeIfAbsent(key, any -> here);
        if (isRepeated) {
            String places = Stream.of(first, here)
                    .sorted(Comparator.comparingInt(this::lineOf))
                    .map(path -> "as '" + ValidationReport.shown(String.join(".", path)) + "'"
                            + (lineOf(path) > 0 ? " on line " + lineOf(path) : ""))
                    .collect(Collectors.joining(" and "));
            findings.refuse(key, "is set more than once, " + places + "; keep one of them");
        }
    }

    private int lineOf(List<String> path) {
        return root instanceof ParsedFile file ? file.lineOf(path) : 0;
    }

    private static boolean accepts(Settings<?> settings, String key, @Nullable Object value) {
        SettingType type = Objects.requireNonNull(settings.byKey().get(key)).type();
        return type != null && value != null && type.accepts(value);
    }

    /** Builds a list from the indexes that environment variables and single properties use. */
    private @Nullable Object listed(@Nullable Object value, String path) {
        if (!(value instanceof Map<?, ?> map) || map.isEmpty()) {
            return value;
        }
        Map<Integer, Object> byPosition = new TreeMap<>();
        map.forEach((position, one) -> {
            if (position.toString().matches("\\d{1,4}")) {
                byPosition.put(Integer.valueOf(position.toString()), itself(one));
            } else {
                findings.refuse(path, position, "must be a list");
            }
        });
        return new ArrayList<>(byPosition.values());
    }

    private void addItems(Setting setting, @Nullable Object value, Map<String, Object> values, String path) {
        Settings<?> below = setting.below();
        if (value instanceof List<?> list && below != null && setting.isList()) {
            List<Object> sections = new ArrayList<>();
            for (Object section : list) {
                Map<String, Object> uniform = new LinkedHashMap<>();
                add(below, "", section, uniform, path + "[" + sections.size() + "]");
                sections.add(uniform);
            }
            if (!sections.isEmpty()) {
                requireOnce(path, values.put(setting.key(), sections) != null);
            }
        } else if (value instanceof Map<?, ?> items) {
            descend(items, (name, item) -> addItem(setting, name, item, values, path));
        } else if (!isEmpty(value)) {
            findings.refuse(path, setting.isList() ? "must be a list" : "must be a map");
        }
    }

    private void addItem(Setting setting, String name, @Nullable Object item, Map<String, Object> values, String path) {
        Pattern names = Objects.requireNonNull(setting.names());
        if (!name.matches(names.regexp())) {
            findings.refuse(path, name, names.message());
        } else if (setting.component().getDeclaringRecord() == EngineSettings.Kafka.class
                && itself(item) instanceof Map<?, ?> parts) {
            // The dots of a Kafka property belong to its name.
            parts.forEach((part, one) -> addItem(setting, dotted(name, String.valueOf(part)), one, values, path));
        } else if (setting.below() == null) {
            Object value = Objects.requireNonNullElse(itself(item), "");
            Object earlier = below(values, setting.key()).put(name, value);
            requireOnce(item(path, name), root instanceof ParsedFile && earlier != null && !earlier.equals(value));
        } else if (!isEmpty(itself(item))
                && !(itself(item) instanceof Map<?, ?>)
                && setting.below().byKey().containsKey(setting.below().key(name))) {
            findings.refuse(item(path, name), "lacks a name; it belongs at '" + path + ".<name>." + name + "'");
        } else if (!refuseDottedNames(setting, name, item, path)) {
            add(setting.below(), "", item, below(below(values, setting.key()), name), item(path, name));
        }
    }

    /**
     * Refuses names with an unquoted dot, such as the bridge {@code a.b}, which the parser reads as an item {@code b}
     * nested in {@code a}. Returns whether this item consists only of such nested items.
     */
    private boolean refuseDottedNames(Setting setting, String name, @Nullable Object item, String path) {
        List<String> dottedNames = nestedItems(Objects.requireNonNull(setting.below()), name, map(item));
        for (String dottedName : dottedNames) {
            boolean allowed =
                    dottedName.matches(Objects.requireNonNull(setting.names()).regexp());
            findings.refuse(
                    dotted(path, dottedName),
                    allowed ? "a name with a dot needs quotes" : "a name cannot contain a dot; use - or _");
        }
        return !dottedNames.isEmpty();
    }

    /** The paths below a name that hold all required settings; empty if the name also holds anything else. */
    private static List<String> nestedItems(Settings<?> settings, String name, Map<String, Object> content) {
        List<String> required = settings.byKey().values().stream()
                .filter(Setting::required)
                .map(Setting::key)
                .toList();
        List<String> found = new ArrayList<>();
        for (Map.Entry<?, ?> entry : content.entrySet()) {
            String part = String.valueOf(entry.getKey());
            if (required.isEmpty() || settings.isGroup(part) || settings.byKey().containsKey(settings.key(part))) {
                return List.of();
            }
            Map<String, Object> below = map(entry.getValue());
            List<String> items = below.keySet().containsAll(required)
                    ? List.of(dotted(name, part))
                    : nestedItems(settings, dotted(name, part), below);
            if (items.isEmpty()) {
                return List.of();
            }
            found.addAll(items);
        }
        return found;
    }
}
