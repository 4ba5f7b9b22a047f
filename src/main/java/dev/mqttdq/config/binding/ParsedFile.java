package dev.mqttdq.config.binding;

import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/** The tree of a configuration file, with warnings about its syntax that the values no longer reveal. */
public final class ParsedFile extends AbstractMap<String, Object> {

    private final Map<String, Object> tree;
    private final List<String> warnings;
    private final ToIntFunction<List<String>> lines;

    public ParsedFile(Map<String, Object> tree, List<String> warnings) {
        this(tree, warnings, path -> 0);
    }

    /** @param lines gives the line of a path of keys, or 0 if it is unknown */
    public ParsedFile(Map<String, Object> tree, List<String> warnings, ToIntFunction<List<String>> lines) {
        this.lines = lines;
        this.tree = tree;
        this.warnings = List.copyOf(warnings);
    }

    int lineOf(List<String> path) {
        return lines.applyAsInt(path);
    }

    List<String> warnings() {
        return warnings;
    }

    @Override
    public Set<Map.Entry<String, Object>> entrySet() {
        return tree.entrySet();
    }
}
