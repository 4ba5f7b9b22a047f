package dev.mqttdq.config.source;

import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.binding.ParsedFile;
import dev.mqttdq.config.value.MemoryBudget;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.parser.ParserException;

/** Parses and renders a configuration as HOCON (which includes JSON) or YAML 1.1. */
public final class ConfigFileFormats {

    /** The maximum nesting depth. It equals the YAML parser's own limit. */
    private static final int DEPTH = 50;

    private static final int VALUES = 1_000_000;

    /** Fragments of SnakeYAML's messages, and our explanation of each. */
    private static final List<Map.Entry<String, String>> YAML_CAUSES = List.of(
            Map.entry("duplicate key", "a key is repeated"),
            Map.entry("(TAB)", "indent with spaces, not tabs"),
            Map.entry("escape", "invalid escape sequence; use single quotes around backslashes"),
            Map.entry("quoted scalar", "a quote is not closed"),
            Map.entry("mapping values are not allowed", "unexpected ':'; check the indentation, or quote the value"),
            Map.entry("expected ':'", "a key needs ': ' after it"),
            Map.entry("cannot start any token", "quote a value that starts with a special character"),
            Map.entry("undefined alias", "quote a value that starts with '*'"),
            Map.entry(" tag", "tags are not supported; quote a value that starts with '!'"),
            Map.entry("single document", "only one document is allowed"),
            Map.entry("a flow", "a bracket or comma is missing, or a value inside brackets needs quotes"),
            Map.entry("a block", "the indentation is inconsistent"),
            Map.entry("exceed", "it is too large or too deeply nested"));

    private ConfigFileFormats() {}

    /**
     * Parses a text into maps, lists, strings, numbers, booleans and nulls. Only the format's own references within the
     * text are substituted.
     *
     * @throws InvalidConfigurationException if the text cannot be parsed
     */
    public static Map<String, Object> parse(String fileName, String text) {
        boolean namesFormat = fileName.matches("(?i).*\\.(hocon|conf|json|ya?ml)");
        String remedy = namesFormat ? "" : "; it was read as HOCON, so a YAML file needs the extension .yaml";
        return parse(fileName, ConfigFormat.ofFile(fileName), text, remedy);
    }

    /** Like {@link #parse(String, String)}, for the body of a request. */
    public static Map<String, Object> parseRequest(ConfigFormat format, String text) {
        return parse(
                "configuration",
                format,
                text,
                "; it was read as " + format
                        + ", and the Content-Type application/json, application/hocon or application/yaml selects the format");
    }

    /** @param remedy the text to append to a syntax error, which may be due to the wrong format */
    private static Map<String, Object> parse(String source, ConfigFormat format, String text, String remedy) {
        try {
            InputLimits.problem(text, MemoryBudget.OF_PROCESS).ifPresent(ConfigFileFormats::refuse);
            ForeignFormats.inLines(text).ifPresent(ConfigFileFormats::refuse);
            Map<String, Object> tree = checked(format, text, remedy);
            ForeignFormats.inTree(tree).ifPresent(ConfigFileFormats::refuse);
            return tree;
        } catch (ConfigSyntaxException e) {
            throw new InvalidConfigurationException(List.of(new Problem(source, null, String.valueOf(e.getMessage()))));
        }
    }

    private static void refuse(String cause) {
        throw new ConfigSyntaxException(cause);
    }

    public static String render(String fileName, Map<String, Object> tree) {
        if (ConfigFormat.ofFile(fileName) == ConfigFormat.HOCON) {
            return HoconFormat.render(tree, fileName.toLowerCase(Locale.ROOT).endsWith(".json"));
        }
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        return new Yaml(options).dump(tree);
    }

    private static Map<String, Object> yaml(String text) {
        LoaderOptions options = new LoaderOptions();
        options.setAllowDuplicateKeys(false);
        try {
            YamlKeys keys = new YamlKeys(options, text);
            Object document = new Yaml(keys).load(text);
            if (document != null && !(document instanceof Map<?, ?>)) {
                throw new ConfigSyntaxException("must be a map at the top level");
            }
            Map<String, Object> tree = new LinkedHashMap<>();
            if (document instanceof Map<?, ?> map) {
                map.forEach((key, value) -> tree.put(String.valueOf(key), value));
            }
            return new ParsedFile(tree, keys.warnings(), keys.mistakes(), KeyLines.inYaml(text));
        } catch (YAMLException e) {
            throw new ConfigSyntaxException(describe(e) + noBreakSpaceIn(text));
        }
    }

    /**
     * A hint that names the first line with a no-break space; empty if there is none. Text that was copied from a web
     * page has such spaces, and YAML reports the error on a later line.
     */
    private static String noBreakSpaceIn(String text) {
        int index = text.indexOf('\u00a0');
        if (index < 0) {
            return "";
        }
        long line = text.substring(0, index + 1).lines().count();
        return "; line " + line + " has a no-break space, which YAML does not treat as a space";
    }

    /** The problem, if Spring failed to load one of its own YAML files. */
    public static Optional<Problem> springYamlProblem(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .filter(YAMLException.class::isInstance)
                .findFirst()
                .map(cause ->
                        new Problem("Spring properties (application.yaml)", null, describe((YAMLException) cause)));
    }

    /**
     * Describes a YAML error in our own words, because the library's message quotes the text, which may hold secrets.
     */
    private static String describe(YAMLException failure) {
        String line = failure instanceof MarkedYAMLException marked && marked.getProblemMark() != null
                ? "line " + (marked.getProblemMark().getLine() + 1) + " "
                : "";
        return line + "must be valid YAML: " + yamlCause(failure);
    }

    /** Whether the parser stopped right behind a closing bracket, as in an unquoted <code>{bcrypt}$2a$…</code>. */
    private static boolean followsBracket(@Nullable Mark mark) {
        return mark != null && mark.getPointer() > 0 && "}]".indexOf(mark.getBuffer()[mark.getPointer() - 1]) >= 0;
    }

    private static String yamlCause(YAMLException failure) {
        if (failure instanceof ParserException parser
                && !parser.getProblem().contains("<stream end>")
                && followsBracket(parser.getProblemMark())) {
            return "text follows a closing bracket; quote a value that begins with '{' or '['";
        }
        String problem = failure instanceof MarkedYAMLException marked
                ? marked.getContext() + " " + marked.getProblem()
                : String.valueOf(failure.getMessage());
        return YAML_CAUSES.stream()
                .filter(cause -> problem.contains(cause.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse("check the syntax");
    }

    /** Whether a file of this name can be HOCON with comments. */
    public static boolean mayBeHocon(String fileName) {
        return ConfigFormat.ofFile(fileName) == ConfigFormat.HOCON
                && !fileName.toLowerCase(Locale.ROOT).endsWith(".json");
    }

    /** Parses with extra limits, because the libraries do not limit every kind of nesting. */
    static Map<String, Object> checked(ConfigFormat format, String text, String remedy) {
        try {
            Map<String, Object> tree = format == ConfigFormat.YAML ? yaml(text) : HoconFormat.parse(text);
            count(tree, 1, 0);
            return tree;
        } catch (ConfigSyntaxException e) {
            throw new ConfigSyntaxException(e.getMessage() + remedy);
        } catch (StackOverflowError e) {
            throw new ConfigSyntaxException("must not be recursive or nested this deeply");
        }
    }

    /**
     * Counts the values, and rejects a tree that is cyclic or that references have made too large: a later traversal
     * would not finish.
     */
    private static int count(@Nullable Object value, int depth, int before) {
        Map<?, ?> map = value instanceof Map<?, ?> itself ? itself : Map.of();
        int count = before + 1;
        if (count > VALUES || depth > DEPTH) {
            throw new ConfigSyntaxException("must not be nested more than " + DEPTH
                    + " deep, contain itself, or have more than " + VALUES + " values");
        }
        if (map.keySet().stream().anyMatch(key -> key instanceof Map<?, ?> || key instanceof Collection<?>)) {
            throw new ConfigSyntaxException("must not have maps or lists as keys");
        }
        for (Object below : value instanceof Collection<?> list ? list : map.values()) {
            count = count(below, depth + 1, count);
        }
        return count;
    }

    /** Whether the value of this key, or of this path of keys, is a password. */
    static boolean isPasswordKey(String key) {
        return key.matches("(?i)(.*\\.)?(password|secret)");
    }
}
