package dev.mqttdq.config.binding;

import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The tree of a configuration file, with warnings about its syntax that the values no longer reveal. */
public final class ParsedFile extends AbstractMap<String, Object> {

    private final Map<String, Object> tree;
    private final List<String> warnings;

    public ParsedFile(Map<String, Object> tree, List<String> warnings) {
        this.tree = tree;
        this.warnings = List.copyOf(warnings);
    }

    List<String> warnings() {
        return warnings;
    }

    @Override
    public Set<Map.Entry<String, Object>> entrySet() {
        return tree.entrySet();
    }
}
