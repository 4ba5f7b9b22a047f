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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Compares the settings of a file before and after a save. All trees have the form of {@link SettingsTree}. */
final class TreeChanges {

    private TreeChanges() {}

    /**
     * Reverts to the file wherever the given value is the shown one. Defaults and values from the environment then stay
     * out of the file.
     *
     * @param wanted the given tree with its hidden values restored
     */
    static Map<String, Object> withoutUntouched(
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

    /** Parsers choose the type of a number by its size. */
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

    /** The keys and list items that only the first tree has, apart from whole bridges. Values may be secret. */
    static List<String> removed(Map<String, Object> before, Map<String, Object> after) {
        List<String> removed = new ArrayList<>();
        addRemoved("", before, after, removed);
        return removed.stream()
                .filter(key -> !key.matches("bridges\\.[^.]+"))
                .map(key -> Printable.of(key.replaceFirst("^queues\\.(?=listener)", "")))
                .sorted()
                .toList();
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
                IntStream.range(0, items.size())
                        .filter(index -> !left.contains(items.get(index)))
                        .forEach(index -> removed.add(here + "[" + index + "]"));
            }
        });
    }
}
