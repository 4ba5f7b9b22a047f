package dev.mqttdq.config.binding;

import dev.mqttdq.config.Problem;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/** The tree of a configuration file, with the findings about its syntax that the values no longer reveal. */
public final class ParsedFile extends AbstractMap<String, Object> {

    private final Map<String, Object> tree;
    private final List<String> warnings;
    private final List<Problem> mistakes;
    private final ToIntFunction<List<String>> lines;

    /** @param lines gives the line of a path of keys, or 0 if it is unknown */
    public ParsedFile(
            Map<String, Object> tree,
            List<String> warnings,
            List<Problem> mistakes,
            ToIntFunction<List<String>> lines) {
        this.mistakes = List.copyOf(mistakes);
        this.lines = lines;
        this.tree = tree;
        this.warnings = List.copyOf(warnings);
    }

    int lineOf(List<String> path) {
        return lines.applyAsInt(path);
    }

    void report(ValidationReport findings) {
        warnings.forEach(findings::warn);
        mistakes.forEach(mistake -> findings.mistake(mistake.key(), mistake.allowed()));
    }

    @Override
    public Set<Map.Entry<String, Object>> entrySet() {
        return tree.entrySet();
    }
}
