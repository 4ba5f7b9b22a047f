package dev.mqttdq.key;

import static java.util.Map.entry;

import dev.mqttdq.message.NearestName;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringTokenizer;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;

/** The functions of the language by name. */
final class Functions {

    private static final int ANY = Integer.MAX_VALUE;

    private static final Map<String, Function> BY_NAME = Map.ofEntries(
            entry("json_value", new Function(2, 2, JsonValue::call)),
            entry("lower", ofText(text -> text.toLowerCase(Locale.ROOT))),
            entry("upper", ofText(text -> text.toUpperCase(Locale.ROOT))),
            entry("trim", ofText(String::strip)),
            entry("concat", new Function(1, ANY, Functions::concat)),
            entry("substr", new Function(2, 3, Functions::substr)),
            entry("replace", new Function(3, 3, Functions::replace)),
            entry("hash", new Function(2, 2, Functions::hash)),
            entry("regex_extract", new Function(2, 2, RegexExtract::call)),
            entry(
                    "split",
                    new Function(2, 2, of -> split(of.get(0).text(), of.get(1).notEmpty()))),
            entry("topic_split", new Function(1, 1, of -> split(of.get(0).text(), new Node.Literal("/")))),
            entry("tokens", new Function(2, 3, Functions::tokens)),
            entry("nth", new Function(2, 2, Functions::nth)),
            entry("coalesce", new Function(1, ANY, Functions::coalesce)),
            entry("iif", new Function(3, 3, Functions::iif)),
            entry("str_eq", new Function(2, 2, Functions::strEq)));

    /** Maps EMQX's names of hash algorithms to those that every Java runtime supports. */
    private static final Map<String, String> HASHES = new TreeMap<>(Map.of(
            "md5", "MD5",
            "sha", "SHA-1",
            "sha1", "SHA-1",
            "sha224", "SHA-224",
            "sha256", "SHA-256",
            "sha384", "SHA-384",
            "sha512", "SHA-512"));

    /** The maximum number of parts into which a string may be split. It is the most levels that a topic can have. */
    private static final int MAX_PARTS = 65_536;

    private Functions() {}

    static Set<String> names() {
        return BY_NAME.keySet();
    }

    /**
     * @param minimum the minimum number of arguments
     * @param maximum the maximum number of arguments
     * @param node validates the arguments, whose count is already checked, and creates the node
     */
    private record Function(int minimum, int maximum, java.util.function.Function<List<Argument>, Node> node) {

        String arity() {
            if (maximum == ANY) {
                return "at least " + minimum;
            }
            return minimum == maximum ? "exactly " + minimum : minimum + " to " + maximum;
        }
    }

    static Node call(String name, int position, List<Argument> arguments) {
        Function function = BY_NAME.get(name);
        if (function == null) {
            throw new KeyExpressionException(
                    position,
                    EmqxNames.problem(name)
                            .orElseGet(() -> "unknown function '" + name + "', the nearest known one is '"
                                    + NearestName.of(name, names()).orElseThrow() + "'"));
        }
        if (arguments.size() < function.minimum || arguments.size() > function.maximum) {
            throw new KeyExpressionException(
                    position, "'" + name + "' takes " + function.arity() + " arguments, not " + arguments.size());
        }
        return function.node.apply(arguments);
    }

    private static Function ofText(UnaryOperator<String> change) {
        return new Function(1, 1, arguments -> {
            Node.Text text = arguments.get(0).text();
            return (Node.Text) evaluation -> change.apply(text.text(evaluation));
        });
    }

    /** Concatenates several strings, or one list of strings, as in EMQX. */
    private static Node.Text concat(List<Argument> arguments) {
        Node.Texts parts = arguments.size() == 1 ? arguments.get(0).texts() : Argument.list(arguments);
        return evaluation -> {
            StringBuilder whole = new StringBuilder();
            parts.texts(evaluation).forEach(text -> append(whole, text));
            return whole.toString();
        };
    }

    private static void append(StringBuilder whole, CharSequence part) {
        if (whole.length() + part.length() > Evaluation.MAX_LENGTH) {
            throw new KeyEvaluationException("a string is longer than " + Evaluation.MAX_LENGTH + " characters");
        }
        whole.append(part);
    }

    /** The substring from a zero-based position, to the end or with a length. Counts code points, not UTF-16 units. */
    private static Node.Text substr(List<Argument> arguments) {
        Node.Text text = arguments.get(0).text();
        ToIntFunction<Evaluation> start = arguments.get(1).number(0);
        ToIntFunction<Evaluation> length =
                arguments.size() == 2 ? evaluation -> ANY : arguments.get(2).number(0);
        return evaluation -> {
            String whole = text.text(evaluation);
            int from = skip(whole, 0, start.applyAsInt(evaluation));
            return whole.substring(from, skip(whole, from, length.applyAsInt(evaluation)));
        };
    }

    /** Advances an index by this many code points, at most to the end. */
    private static int skip(String text, int from, int characters) {
        int left = text.codePointCount(from, text.length());
        return text.offsetByCodePoints(from, Math.min(characters, left));
    }

    /**
     * Replaces all occurrences of a string. It does not use {@link String#replace}, because the length of the result
     * must be checked while it grows.
     */
    private static Node.Text replace(List<Argument> arguments) {
        Node.Text text = arguments.get(0).text();
        Node.Text sought = arguments.get(1).notEmpty();
        Node.Text replacement = arguments.get(2).text();
        return evaluation -> {
            String whole = text.text(evaluation);
            String old = sought.text(evaluation);
            String fresh = replacement.text(evaluation);
            StringBuilder result = new StringBuilder();
            int from = 0;
            for (int at = whole.indexOf(old); at >= 0; at = whole.indexOf(old, from)) {
                append(result, whole.substring(from, at));
                append(result, fresh);
                from = at + old.length();
            }
            append(result, whole.substring(from));
            return result.toString();
        };
    }

    private static Node.Text hash(List<Argument> arguments) {
        String name = arguments.get(0).literal("the hash algorithm");
        String algorithm = HASHES.get(name);
        if (algorithm == null) {
            throw arguments.get(0).error("unknown hash '" + name + "'; supported algorithms are " + HASHES.keySet());
        }
        Node.Text text = arguments.get(1).text();
        return evaluation -> {
            try {
                MessageDigest digest = MessageDigest.getInstance(algorithm);
                digest.update(Utf8.encode(text.text(evaluation)));
                return HexFormat.of().formatHex(digest.digest());
            } catch (NoSuchAlgorithmException missing) {
                throw new IllegalStateException("this Java runtime lacks " + algorithm, missing);
            }
        };
    }

    /**
     * Splits a string at each occurrence of the separator. Empty parts are kept, so that the position of a part does
     * not depend on whether those before it are empty.
     */
    private static Node.Texts split(Node.Text text, Node.Text separator) {
        return evaluation -> {
            String whole = text.text(evaluation);
            String between = separator.text(evaluation);
            List<String> parts = new ArrayList<>();
            int from = 0;
            for (int at = whole.indexOf(between); at >= 0; at = whole.indexOf(between, from)) {
                parts.add(whole.substring(from, at));
                if (parts.size() == MAX_PARTS) {
                    throw new KeyEvaluationException("a string has more than " + MAX_PARTS + " parts");
                }
                from = at + between.length();
            }
            parts.add(whole.substring(from));
            return parts;
        };
    }

    /** Splits at each of the separator's characters, and omits empty parts. */
    private static Node.Texts tokens(List<Argument> arguments) {
        Node.Text text = arguments.get(0).text();
        // The separators must be a literal. That keeps them short, so the time stays linear in the length of the text.
        String separators = arguments.get(1).literal("the separator");
        boolean atLineEnds = arguments.size() == 3;
        if (atLineEnds && !arguments.get(2).literal("the option").equals("nocrlf")) {
            throw arguments.get(2).error("the only option is 'nocrlf'");
        }
        String delimiters = atLineEnds ? separators + "\r\n" : separators;
        return evaluation -> {
            StringTokenizer tokens = new StringTokenizer(text.text(evaluation), delimiters);
            List<String> parts = new ArrayList<>();
            while (tokens.hasMoreTokens()) {
                if (parts.size() == MAX_PARTS) {
                    throw new KeyEvaluationException("a string has more than " + MAX_PARTS + " parts");
                }
                parts.add(tokens.nextToken());
            }
            return parts;
        };
    }

    private static Node.Text nth(List<Argument> arguments) {
        ToIntFunction<Evaluation> number = arguments.get(0).number(1);
        Node.Texts list = arguments.get(1).texts();
        return evaluation -> {
            int n = number.applyAsInt(evaluation);
            List<String> texts = list.texts(evaluation);
            if (n > texts.size()) {
                throw new KeyEvaluationException("a list of " + texts.size() + " has no element " + n);
            }
            return texts.get(n - 1);
        };
    }

    /**
     * The first argument that evaluates to a non-empty string. The last one is the fallback, even if it is empty or
     * fails.
     */
    private static Node.Text coalesce(List<Argument> arguments) {
        List<Node.Text> choices = arguments.stream().map(Argument::text).toList();
        Node.Text last = choices.get(choices.size() - 1);
        return evaluation -> {
            for (Node.Text choice : choices.subList(0, choices.size() - 1)) {
                try {
                    String value = choice.text(evaluation);
                    if (!value.isEmpty()) {
                        return value;
                    }
                } catch (KeyEvaluationException nothing) {
                    // Try the next argument.
                }
            }
            return last.text(evaluation);
        };
    }

    /** Evaluates only the selected branch. */
    private static Node.Text iif(List<Argument> arguments) {
        Node.Text condition = arguments.get(0).text();
        Node.Text then = arguments.get(1).text();
        Node.Text otherwise = arguments.get(2).text();
        return evaluation -> {
            String value = condition.text(evaluation);
            return (value.isEmpty() || value.equals("false") ? otherwise : then).text(evaluation);
        };
    }

    private static Node.Text strEq(List<Argument> arguments) {
        Node.Text one = arguments.get(0).text();
        Node.Text other = arguments.get(1).text();
        return evaluation -> Boolean.toString(one.text(evaluation).equals(other.text(evaluation)));
    }
}
