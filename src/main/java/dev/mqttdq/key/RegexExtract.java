package dev.mqttdq.key;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The function {@code regex_extract}: the groups of the first match, or the whole match if the pattern has none. RE2's
 * matching time is linear in the length of the text and in the size of the compiled pattern, which it calls the
 * program. Both are bounded here.
 */
final class RegexExtract {

    /** Maximum input length in characters; enough for every topic. */
    static final int MAX_TEXT = 65_536;

    /**
     * Maximum program size in RE2 instructions: roughly one per character of the pattern, with counted repetitions
     * expanded.
     */
    static final int MAX_PROGRAM = 1_000;

    /** Maximum estimated program size, in the same unit, for a pattern to be compiled and measured at all. */
    private static final double MAX_EXPANSION = 100_000;

    /**
     * Matches a counted repetition such as {@code {2,5}}. The first group captures a preceding {@code )}, or a
     * {@code \E} that may end an empty quotation after one. Such a repetition may apply to a whole group, and only
     * those multiply when they are nested.
     */
    private static final Pattern COUNT = Pattern.compile("(\\)|\\\\E)?\\{([0-9]+)(?:,([0-9]*))?\\}");

    private RegexExtract() {}

    static Node call(List<Argument> arguments) {
        Node.Text text = arguments.get(0).text();
        Pattern pattern = compiled(arguments.get(1));
        if (pattern.groupCount() <= 1) {
            int group = pattern.groupCount();
            return (Node.Text) evaluation -> group(match(pattern, text.text(evaluation)), group);
        }
        return (Node.Texts) evaluation -> groups(match(pattern, text.text(evaluation)));
    }

    private static Pattern compiled(Argument argument) {
        String written = argument.literal("the regular expression");
        if (written.length() * expansion(written) > MAX_EXPANSION) {
            throw tooLarge(argument);
        }
        Pattern pattern;
        try {
            pattern = Pattern.compile(written);
        } catch (PatternSyntaxException wrong) {
            throw argument.error("invalid RE2 regular expression: " + wrong.getMessage());
        }
        if (pattern.programSize() > MAX_PROGRAM) {
            throw tooLarge(argument);
        }
        return pattern;
    }

    /**
     * An upper bound for how often a character of the pattern is repeated in the program. It is checked before
     * compiling, because RE2/J itself has no limit.
     */
    private static double expansion(String written) {
        double nested = 1;
        double innermost = 1;
        Matcher counts = COUNT.matcher(written);
        while (counts.find()) {
            double count = Math.max(number(counts.group(2)), number(counts.group(3)));
            if (counts.group(1) == null) {
                innermost = Math.max(innermost, count);
            } else {
                nested *= count;
            }
        }
        return nested * innermost;
    }

    private static double number(@Nullable String digits) {
        return digits == null || digits.isEmpty() ? 1 : Math.max(1, Double.parseDouble(digits));
    }

    private static KeyExpressionException tooLarge(Argument argument) {
        return argument.error("the regular expression is too large after expanding repetitions");
    }

    private static Matcher match(Pattern pattern, String text) {
        if (text.length() > MAX_TEXT) {
            throw new KeyEvaluationException("the input of regex_extract is longer than " + MAX_TEXT + " characters");
        }
        Matcher matcher = pattern.matcher(text);
        if (!matcher.find()) {
            throw new KeyEvaluationException("a regular expression does not match");
        }
        return matcher;
    }

    /** A group that took no part in the match is empty. */
    private static String group(Matcher match, int number) {
        return Objects.requireNonNullElse(match.group(number), "");
    }

    private static List<String> groups(Matcher match) {
        List<String> groups = new ArrayList<>();
        for (int number = 1; number <= match.groupCount(); number++) {
            groups.add(group(match, number));
        }
        return groups;
    }
}
