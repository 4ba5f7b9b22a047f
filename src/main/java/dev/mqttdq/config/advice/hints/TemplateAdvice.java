package dev.mqttdq.config.advice.hints;

import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the placeholders and capture groups of other tools in a {@code remote_topic}, and offers ours instead. */
final class TemplateAdvice {

    static final String PLACEHOLDERS =
            "write ${topic} for the source topic, ${topic.N} for its level N, or ${topic.N..}"
                    + " for its levels from N on";

    private static final Pattern FOREIGN = Pattern.compile(String.join(
            "|",
            // Anything in braces: EMQX's rules, Telegraf's and Node-RED's templates, format strings
            "\\$?\\{[^{}]{0,200}}",
            // References to capture groups, and the groups themselves
            "[$\\\\]\\d{1,3}|\\$&|(?:\\$|\\\\[gk])<\\w{1,99}>",
            "\\((?:\\?P?<|\\.\\*|\\[|\\\\[wdS])",
            // printf, and the name of the topic without braces
            "%(?:[sdt]|\\d|topic)\\b|(?i:\\$[({]? *topic|\\bmsg\\.(?:topic|payload)\\b)"));

    private static final Pattern GROUP_NUMBER = Pattern.compile("(?:[$\\\\%]|\\$?\\{|\\\\g<)([1-9]\\d{0,2})[}>]?");
    private static final Pattern RANGE = Pattern.compile("topic[.\\[]([1-9]\\d{0,2})(?:\\.\\.|[-:])([1-9]\\d{0,2})");
    private static final Pattern FROM_THE_END = Pattern.compile("topic[.\\[](?:-\\d|last)");
    private static final Pattern LEVEL_ZERO = Pattern.compile("topic[.\\[]0");

    private TemplateAdvice() {}

    /** @param text a template without our own placeholders */
    static Optional<String> findForeign(String text) {
        return FOREIGN.matcher(text).results().map(MatchResult::group).findFirst();
    }

    /** What to write instead of a placeholder. */
    static String insteadOf(String placeholder) {
        Matcher group = GROUP_NUMBER.matcher(placeholder);
        if (group.matches()) {
            return "instead of %s, write ${topic.N} for level N of the source topic, such as ${topic.%s}. N counts all levels, not only the wildcards"
                    .formatted(placeholder, group.group(1));
        }
        Matcher range = RANGE.matcher(placeholder);
        if (range.find()) {
            int first = Integer.parseInt(range.group(1));
            return "name each level of a range, as in ${topic.%1$s}/${topic.%2$s}, or write ${topic.%1$s..} for all levels from there on"
                    .formatted(first, first + 1);
        }
        if (FROM_THE_END.matcher(placeholder).find()) {
            return "levels count from the start only: write ${topic.N}, with one bridge for each depth of topic";
        }
        if (LEVEL_ZERO.matcher(placeholder).find()) {
            return "levels count from 1, so the first is ${topic.1}";
        }
        return PLACEHOLDERS;
    }
}
