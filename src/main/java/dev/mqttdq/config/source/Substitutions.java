package dev.mqttdq.config.source;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Computes an upper bound for the length of a HOCON text before its substitutions are resolved. The library has no
 * limits: a few hundred bytes can expand beyond any heap, or take hours to resolve. An instance checks one text.
 */
final class Substitutions {

    private static final int MAX_SUBSTITUTIONS = 2_000;

    /** Maximum self-references, as with {@code +=}: for each one, the library traverses all the others. */
    private static final int MAX_LOOK_BACK = 100;

    private static final int MAX_VALUES = 100_000;
    private static final int LONGEST = 16 << 20;

    private static final String QUOTED = "\"[^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+\"";

    /**
     * The relevant tokens of an unresolved value, which the library renders as JSON with embedded <code>${…}</code>.
     */
    private static final Pattern TOKEN =
            Pattern.compile(QUOTED + "|\\$\\{\\??((?:" + QUOTED + "|[^}\"]++)++)}|[\\[{}\\],]");

    private static final Pattern ELEMENT = Pattern.compile("\"(.*?)\"(?=\\.|$)|[^.\"]+", Pattern.DOTALL);

    private final List<Value> values = new ArrayList<>();

    /** One assignment to one path. */
    private static final class Value {

        private final int position;
        private final List<String> path;
        private final List<List<String>> references = new ArrayList<>();

        /** The length of its own text; includes the expanded references once they are added. */
        private long length;

        private boolean isWhole;

        /** Whether it includes the previous value of its path directly, and not in a nested value. */
        private boolean continues;

        Value(int position, List<String> path) {
            this.position = position;
            this.path = path;
        }

        boolean looksBack() {
            return references.stream().anyMatch(reference -> startsWith(path, reference));
        }

        /** Whether a reference in this value includes the other value. */
        boolean takes(Value other, List<String> reference) {
            // Later assignments to this path do not count: a self-reference means the previous value.
            return (startsWith(other.path, reference) || startsWith(reference, other.path))
                    && (other.position < position || !startsWith(other.path, path));
        }
    }

    private Substitutions() {}

    /**
     * Rejects a text that would expand too much, or whose substitutions are cyclic.
     *
     * @param parsed not resolved yet
     */
    static void check(Config parsed) {
        if (parsed.isResolved()) {
            return;
        }
        Substitutions all = new Substitutions();
        all.read(List.of(), parsed.root());
        if (all.values.size() > MAX_VALUES
                || all.values.stream()
                                .mapToLong(value -> value.references.size())
                                .sum()
                        > MAX_SUBSTITUTIONS
                || all.values.stream().filter(Value::looksBack).count() > MAX_LOOK_BACK) {
            throw new ConfigSyntaxException(
                    "must not have more than " + MAX_SUBSTITUTIONS + " substitutions, more than "
                            + MAX_LOOK_BACK + " self-references such as +=, or more than " + MAX_VALUES
                            + " values when using substitutions");
        }
        checkLength(all.values.stream().mapToLong(all::length).sum());
    }

    private void read(List<String> path, ConfigValue value) {
        Set<Map.Entry<String, ConfigValue>> below = value instanceof ConfigObject object ? below(object) : Set.of();
        below.forEach(entry ->
                read(Stream.concat(path.stream(), Stream.of(entry.getKey())).toList(), entry.getValue()));
        if (below.isEmpty()) {
            readValues(path, value.render(ConfigRenderOptions.concise()));
        }
    }

    /** The entries of an object; empty if the object must be resolved first. */
    private static Set<Map.Entry<String, ConfigValue>> below(ConfigObject object) {
        try {
            return object.entrySet();
        } catch (ConfigException.NotResolved e) {
            return Set.of();
        }
    }

    /** Reads the comma-separated assignments to one path. */
    private void readValues(List<String> path, String text) {
        Value value = new Value(values.size(), path);
        values.add(value);
        int begin = 0;
        int open = 0;
        for (Matcher token = TOKEN.matcher(text); token.find(); ) {
            switch (text.charAt(token.start())) {
                case '$' -> {
                    List<String> reference = ELEMENT.matcher(token.group(1))
                            .results()
                            .map(element -> element.group(1) == null ? element.group() : element.group(1))
                            .toList();
                    value.references.add(reference);
                    value.continues |= open == 0 && reference.equals(path);
                }
                case '[', '{' -> open++;
                case ']', '}' -> open--;
                case ',' -> {
                    if (open == 0) {
                        value.length = (long) token.start() - begin;
                        value = new Value(values.size(), path);
                        values.add(value);
                        begin = token.end();
                    }
                }
                default -> {
                    // Skip a quoted string, whatever it contains.
                }
            }
        }
        value.length = (long) text.length() - begin;
    }

    /** The length of a value after expansion. */
    private long length(Value value) {
        if (value.isWhole) {
            return value.length;
        }
        long length = value.length;
        value.isWhole = true;
        // A cyclic reference back to this value sees it as too long.
        value.length = LONGEST + 1L;
        for (List<String> reference : value.references) {
            Set<List<String>> covered = new HashSet<>();
            for (int i = values.size() - 1; i >= 0; i--) {
                Value other = values.get(i);
                if (value.takes(other, reference) && !covered.contains(other.path)) {
                    length += length(other);
                    if (other.continues) {
                        covered.add(other.path);
                    }
                }
            }
        }
        checkLength(length);
        value.length = length;
        return length;
    }

    private static void checkLength(long length) {
        if (length > LONGEST) {
            throw new ConfigSyntaxException(
                    "must not grow to more than " + LONGEST + " characters by substitutions, nor contain itself");
        }
    }

    private static boolean startsWith(List<String> path, List<String> start) {
        return path.size() >= start.size() && path.subList(0, start.size()).equals(start);
    }
}
