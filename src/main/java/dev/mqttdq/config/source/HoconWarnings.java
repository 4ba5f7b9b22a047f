package dev.mqttdq.config.source;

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

    private HoconWarnings() {}

    static List<String> find(String text, Set<String> topLevelKeys) {
        List<String> warnings = new ArrayList<>();
        String key = "value";
        for (Matcher token = TOKEN.matcher(text); warnings.size() < MAX_WARNINGS && token.find(); ) {
            String optional = token.group("optional");
            if (token.group("assigned") != null) {
                key = token.group("word");
            } else if (token.group("comment") != null && touchesValue(text, token.start())) {
                warnings.add(String.format(
                        Locale.ROOT,
                        "%s on line %d is cut off by '%s', which starts a comment; quote the value, or put a space before the comment",
                        key,
                        line(text, token.start()),
                        token.group().startsWith("#") ? "#" : "//"));
            } else if (token.group("comment") != null
                    && HIDDEN_LINE.matcher(token.group()).find()) {
                warnings.add(String.format(
                        Locale.ROOT,
                        "the comment on line %d continues past a line end other than LF, and hides the text after it; save the file with LF or CRLF line ends",
                        line(text, token.start())));
            } else if (optional != null && !topLevelKeys.contains(optional)) {
                warnings.add(String.format(
                        Locale.ROOT,
                        "%s on line %d: ${?%s} does not read the environment; write \"${EMQXDQ_%s}\" with the quotes",
                        key,
                        line(text, token.start()),
                        optional,
                        optional.replaceFirst("^EMQXDQ_", "")));
            }
        }
        warnings.addAll(HoconAssignments.warnings(text));
        return warnings;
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
