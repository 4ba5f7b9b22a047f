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
 * Finds out before a text is resolved how long it becomes by that at the most. The library has no bounds: some hundred bytes can
 * stand for more than any memory holds, or keep it busy for hours. Used once.
 */
final class Substitutions {

    private static final int MOST = 2_000;

    /** Of a value to what stood there before, as with {@code +=}: each costs the library a walk through all others. */
    private static final int MOST_LOOKING_BACK = 100;

    private static final int MOST_VALUES = 100_000;
    private static final int LONGEST = 16 << 20;

    private static final String QUOTED = "\"[^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+\"";

    /** What matters in a value that is not resolved, as the library renders it: JSON with <code>${…}</code> among it. */
    private static final Pattern TOKEN =
            Pattern.compile(QUOTED + "|\\$\\{\\??((?:" + QUOTED + "|[^}\"]++)++)}|[\\[{}\\],]");

    private static final Pattern ELEMENT = Pattern.compile("\"(.*?)\"(?=\\.|$)|[^.\"]+", Pattern.DOTALL);

    private final List<Value> values = new ArrayList<>();

    /** What is set at one place, once. */
    private static final class Value {

        private final int position;
        private final List<String> path;
        private final List<List<String>> references = new ArrayList<>();

        /** Of its own text; with what the references stand for when that was added. */
        private long length;

        private boolean isWhole;

        /** Whether it has in itself, and not further below, what was set here before. */
        private boolean continues;

        Value(int position, List<String> path) {
            this.position = position;
            this.path = path;
        }

        boolean looksBack() {
            return references.stream().anyMatch(reference -> startsWith(path, reference));
        }

        /** Whether the other one is a part of what a reference of this one means. */
        boolean takes(Value other, List<String> reference) {
            // What is set at this place later has no part in it: who refers to himself means what was there before.
            return (startsWith(other.path, reference) || startsWith(reference, other.path))
                    && (other.position < position || !startsWith(other.path, path));
        }
    }

    private Substitutions() {}

    /**
     * Refuses a text that would become too long, or whose substitutions lead in a circle.
     *
     * @param parsed not resolved yet
     */
    static void check(Config parsed) {
        if (parsed.isResolved()) {
            return;
        }
        Substitutions all = new Substitutions();
        all.read(List.of(), parsed.root());
        if (all.values.size() > MOST_VALUES
                || all.values.stream()
                                .mapToLong(value -> value.references.size())
                                .sum()
                        > MOST
                || all.values.stream().filter(Value::looksBack).count() > MOST_LOOKING_BACK) {
            throw new ConfigSyntaxException("must not have more than " + MOST + " substitutions, more than "
                    + MOST_LOOKING_BACK + " self-references such as +=, or more than " + MOST_VALUES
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

    /** What is in an object that is one already; nothing where it has to be put together. */
    private static Set<Map.Entry<String, ConfigValue>> below(ConfigObject object) {
        try {
            return object.entrySet();
        } catch (ConfigException.NotResolved e) {
            return Set.of();
        }
    }

    /** Reads what is set at one place, one after the other with commas between. */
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
                    // Text in quotes, whatever is in it.
                }
            }
        }
        value.length = (long) text.length() - begin;
    }

    /** How long a value becomes. */
    private long length(Value value) {
        if (value.isWhole) {
            return value.length;
        }
        long length = value.length;
        value.isWhole = true;
        // For whatever leads back to here, in a circle.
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
