package dev.mqttdq.config.advice;

import dev.mqttdq.message.NearestName;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Guesses which topics the author of an {@code exclude_topic} may have meant. The exclusion may be mistyped, stand for
 * all levels below it, lack its first levels, or have a remote's prefix before them.
 */
final class ExclusionReadings {

    private ExclusionReadings() {}

    /** Whether the exclusion, read in any of those ways, matches a topic of these filters. */
    static boolean mayMeanAny(String excluded, List<String> filters) {
        List<String> levels = levelsOf(excluded);
        List<List<String>> all =
                filters.stream().map(ExclusionReadings::levelsOf).toList();
        if (levels.isEmpty()) {
            return true;
        }
        // If the exclusion begins with the first level of a filter, assume that it lacks no levels and has no prefix.
        boolean isWhole =
                !isWildcard(levels.get(0)) && all.stream().anyMatch(filter -> filter.indexOf(levels.get(0)) == 0);
        return all.stream().anyMatch(filter -> isWhole ? fits(levels, filter) : fitsShifted(levels, filter));
    }

    private static boolean fitsShifted(List<String> excluded, List<String> filter) {
        boolean mayBeRelative = tails(filter).anyMatch(below -> fits(excluded, below));
        return mayBeRelative || tails(excluded).anyMatch(rest -> !isWildcard(rest.get(0)) && fits(rest, filter));
    }

    /** Whether the levels, or the topics below them, roughly match the filter. */
    private static boolean fits(List<String> excluded, List<String> filter) {
        for (int i = 0; i < excluded.size(); i++) {
            String level = excluded.get(i);
            if (level.equals("#") || i == filter.size()) {
                return level.equals("#");
            }
            String wanted = filter.get(i);
            if (wanted.equals("#")) {
                return true;
            }
            boolean isAny = isWildcard(level) || isWildcard(wanted);
            if (!isAny && !NearestName.isTypo(level, wanted)) {
                return false;
            }
        }
        return true;
    }

    private static Stream<List<String>> tails(List<String> levels) {
        return IntStream.range(0, levels.size()).mapToObj(first -> levels.subList(first, levels.size()));
    }

    private static boolean isWildcard(String level) {
        return level.equals("+") || level.equals("#");
    }

    /** Splits a filter into its levels, ignoring stray slashes and spaces. */
    private static List<String> levelsOf(String filter) {
        return Stream.of(filter.split("/", -1))
                .map(String::strip)
                .filter(level -> !level.isEmpty())
                .toList();
    }
}
