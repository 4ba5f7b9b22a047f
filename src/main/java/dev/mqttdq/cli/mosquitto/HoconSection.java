package dev.mqttdq.cli.mosquitto;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.json.JsonMapper;

/** A block of generated HOCON, with comments above it. */
final class HoconSection {

    private final String path;
    private final Set<String> comments = new LinkedHashSet<>();
    private final Map<String, Object> settings = new LinkedHashMap<>();

    HoconSection(String path) {
        this.path = path;
    }

    HoconSection(String group, String name) {
        this(group + "." + (Character.isLetter(name.charAt(0)) ? name : render(name)));
    }

    void put(String key, Object value) {
        settings.put(key, value);
    }

    void remove(String... keys) {
        List.of(keys).forEach(settings::remove);
    }

    boolean has(String key, Object value) {
        return value.equals(settings.get(key));
    }

    void comment(String text) {
        comments.add(text);
    }

    private static String render(Object value) {
        return value instanceof List<?> list
                ? list.stream().map(HoconSection::render).collect(Collectors.joining(", ", "[", "]"))
                : JsonMapper.shared().writeValueAsString(value);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        comments.stream()
                .flatMap(String::lines)
                .forEach(line -> text.append("# ").append(line).append('\n'));
        text.append(path).append(" {\n");
        settings.forEach((key, value) -> text.append("  ")
                .append(key)
                .append(" = ")
                .append(render(value))
                .append('\n'));
        return text.append("}\n").toString();
    }
}
