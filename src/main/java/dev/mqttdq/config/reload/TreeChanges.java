package dev.mqttdq.config.reload;

import static dev.mqttdq.config.binding.SettingsTree.map;

import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Compares the settings of a file before and after an edit. All trees have the form of {@link SettingsTree}. */
public final class TreeChanges {

    private static final int MAX_LISTED_EDITS = 20;

    private TreeChanges() {}

    /**
     * Keeps the file's own value, or no value, wherever a client sent back the value that the API had shown it.
     * Defaults and values from the environment then stay out of the file.
     *
     * @param wanted the given tree with its hidden values restored
     */
    public static Map<String, Object> withoutUntouched(
            Map<String, Object> file,
            Map<String, Object> shown,
            Map<String, Object> given,
            Map<String, Object> wanted) {
        Map<String, Object> result = new LinkedHashMap<>(wanted);
        given.forEach((key, value) -> {
            if (comparable(value).equals(comparable(shown.get(key)))) {
                result.compute(key, (same, sent) -> file.get(key));
            } else if (value instanceof Map<?, ?> && wanted.containsKey(key)) {
                Map<String, Object> below =
                        withoutUntouched(map(file.get(key)), map(shown.get(key)), map(value), map(wanted.get(key)));
                result.compute(key, (same, sent) -> below.isEmpty() && !file.containsKey(key) ? null : below);
            } else if (value instanceof List<?> sent
                    && shown.get(key) instanceof List<?> seen
                    && file.get(key) instanceof List<?> written
                    && written.size() == seen.size()) {
                List<Object> known = seen.stream().map(TreeChanges::comparable).toList();
                result.put(
                        key,
                        sent.stream()
                                .map(item -> {
                                    int index = known.indexOf(comparable(item));
                                    return index < 0 ? item : written.get(index);
                                })
                                .toList());
            }
        });
        return result;
    }

    /** Converts all values to text for a comparison, because parsers choose the type of a number by its size. */
    private static Object comparable(@Nullable Object value) {
        if (value instanceof Map<?, ?>) {
            Map<String, Object> copy = new HashMap<>(map(value));
            copy.replaceAll((key, item) -> comparable(item));
            return copy;
        }
        if (value instanceof List<?> list) {
            return list.stream().map(TreeChanges::comparable).toList();
        }
        return Optional.ofNullable(value).map(Object::toString);
    }

    /**
     * The keys and list items that only the first tree has, apart from whole bridges. The result has no values, because
     * they may be secret.
     */
    public static List<String> removed(Map<String, Object> before, Map<String, Object> after) {
        List<String> removed = new ArrayList<>();
        addRemoved("", before, after, removed);
        return removed.stream()
                .filter(key -> !key.matches("bridges\\.[^.]+"))
                .map(TreeChanges::shown)
                .sorted()
                .toList();
    }

    /** The keys to which the second tree gives a new value, as {@link #shown}. */
    public static Set<String> written(Map<String, Object> before, Map<String, Object> after) {
        Map<String, Object> former = SettingsTree.leaves(before);
        return SettingsTree.leaves(after).entrySet().stream()
                .filter(leaf -> !comparable(leaf.getValue()).equals(comparable(former.get(leaf.getKey()))))
                .map(leaf -> shown(leaf.getKey()))
                .collect(Collectors.toSet());
    }

    /** A key as users write it. */
    public static String shown(String key) {
        return Printable.of(key.replaceFirst("^queues\\.(?=listener)", ""));
    }

    /** The keys that differ, each with the kind of its change. The result has no values, because they may be secret. */
    static List<String> edits(Map<String, Object> before, Map<String, Object> after) {
        List<String> edits = new ArrayList<>();
        addEdits("", before, after, edits);
        int omitted = edits.size() - MAX_LISTED_EDITS;
        if (omitted > 0) {
            edits.subList(MAX_LISTED_EDITS, edits.size()).clear();
            edits.add("and " + omitted + " more");
        }
        return List.copyOf(edits);
    }

    private static void addEdits(
            String path, Map<String, Object> before, Map<String, Object> after, List<String> edits) {
        Set<String> keys = new TreeSet<>(before.keySet());
        keys.addAll(after.keySet());
        for (String key : keys) {
            String here = SettingsTree.dotted(path, key);
            Object old = before.get(key);
            Object next = after.get(key);
            // A whole bridge or user is one edit, even if it is the only one of its section.
            boolean descends = path.isEmpty()
                    ? old instanceof Map<?, ?> || next instanceof Map<?, ?>
                    : old instanceof Map<?, ?> && next instanceof Map<?, ?>;
            if (descends) {
                addEdits(here, map(old), map(next), edits);
            } else if (old == null || next == null) {
                edits.add(shown(here) + (old == null ? " (added)" : " (removed)"));
            } else if (!comparable(old).equals(comparable(next))) {
                edits.add(shown(here) + " (changed)");
            }
        }
    }

    private static void addRemoved(
            String path, Map<String, Object> before, Map<String, Object> after, List<String> removed) {
        before.forEach((key, value) -> {
            String here = SettingsTree.dotted(path, key);
            Object next = after.get(key);
            if (value instanceof Map<?, ?> && (next != null || path.isEmpty())) {
                addRemoved(here, map(value), map(next), removed);
            } else if (next == null) {
                removed.add(here);
            } else if (value instanceof List<?> items) {
                List<?> left = next instanceof List<?> list ? list : List.of(next);
                // Report removed items only if the list has no new item. Otherwise a missing one may only have been
                // edited.
                boolean onlyShrinks = items.containsAll(left);
                IntStream.range(0, items.size())
                        .filter(index -> onlyShrinks && !left.contains(items.get(index)))
                        .forEach(index -> removed.add(here + "[" + index + "]"));
            }
        });
    }
}
