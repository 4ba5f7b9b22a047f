package dev.mqttdq.config.source;

import dev.mqttdq.config.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds valid HOCON that probably does not mean what its author intended. Warnings never quote a value, which may be a
 * secret.
 */
final class HoconWarnings {

    private static final int MAX_WARNINGS = 100;
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)\"\"\".*?\"{3,}|\"(?:[^\"\\\\]++|\\\\.)*+\"|(?<comment>(?:#|//)[^\\n]*+)|\\$\\{\\?(?<optional>[\\w-]++)}|(?<word>[\\w.-]++)(?<assigned>\\s*+[=:])?");

    private static final Pattern HIDDEN_LINE = Pattern.compile("[\\r\\u0085\\u2028\\u2029][ \\t]*+\\S");

    /** Two quoted strings with only spaces between them, which HOCON joins into one. */
    private static final Pattern JOINED = Pattern.compile("[ \\t]*+\"");

    private final List<String> warnings = new ArrayList<>();
    private final List<Problem> mistakes = new ArrayList<>();

    List<String> warnings() {
        return warnings;
    }

    List<Problem> mistakes() {
        return mistakes;
    }

    /**
     * Reports a value that is not read as written. For a password that is an error and not a warning, because a
     * password that is cut off fails at the broker, or is weaker than its author thinks.
     */
    private void report(String key, long line, String problem) {
        if (ConfigFileFormats.isPasswordKey(key)) {
            mistakes.add(new Problem(key + " on line " + line, null, problem));
        } else {
            warnings.add(key + " on line " + line + " " + problem);
        }
    }

    HoconWarnings(String text, Set<String> topLevelKeys) {
        String key = "value";
        for (Matcher token = TOKEN.matcher(text); warnings.size() + mistakes.size() < MAX_WARNINGS && token.find(); ) {
            String optional = token.group("optional");
            if (token.group("assigned") != null) {
                key = token.group("word");
            } else if (token.group("comment") != null && touchesValue(text, token.start())) {
                report(
                        key,
                        line(text, token.start()),
                        "is cut off by '" + (token.group().startsWith("#") ? "#" : "//")
                                + "', which starts a comment; quote the value, or put a space before the comment");
            } else if (key.matches("(?i).*topics?")
                    && token.group().startsWith("\"")
                    && JOINED.matcher(text).region(token.end(), text.length()).lookingAt()) {
                mistakes.add(new Problem(
                        key + " on line " + line(text, token.start()),
                        null,
                        "joins two quoted texts into one; put a comma between them"));
            } else if (token.group("comment") != null
                    && HIDDEN_LINE.matcher(token.group()).find()) {
                warnings.add(String.format(
                        Locale.ROOT,
                        "the comment on line %d continues past a line end other than LF, and hides the text after it; save the file with LF or CRLF line ends",
                        line(text, token.start())));
            } else if (optional != null && !topLevelKeys.contains(optional)) {
                report(
                        key,
                        line(text, token.start()),
                        "has ${?%s}, which does not read the environment; write \"${EMQXDQ_%s}\" with the quotes"
                                .formatted(optional, optional.replaceFirst("^EMQXDQ_", "")));
            }
        }
        warnings.addAll(HoconAssignments.warnings(text));
    }

    private static boolean touchesValue(String text, int position) {
        return position > 0 && " \t\r\n\"{}[],\uFEFF".indexOf(text.charAt(position - 1)) < 0;
    }

    private static long line(String text, int position) {
        return text.chars()
                        .limit(position)
                        .filter(character -> character == '\n')
                        .count()
                + 1;
    }
}
