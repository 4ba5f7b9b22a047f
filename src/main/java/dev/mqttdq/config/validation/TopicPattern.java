package dev.mqttdq.config.validation;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A set of topics, such as the output of a template for all topics of a filter. Its levels are those of a filter,
 * except that {@code #} may appear at any position and matches any number of levels.
 */
public record TopicPattern(List<String> levels) {

    private static final String ALL = "#";
    private static final String ONE = "+";

    public TopicPattern {
        levels = List.copyOf(levels);
    }

    public static TopicPattern of(TopicFilter filter) {
        // A topic has at least one level.
        return filter.value().equals(ALL)
                ? new TopicPattern(List.of(ONE, ALL))
                : new TopicPattern(List.of(filter.value().split("/", -1)));
    }

    /**
     * Truncates a long pattern with a wildcard, so that the search terminates even if topics grow on each pass through
     * a loop.
     */
    private static TopicPattern of(List<String> levels, int longest) {
        return levels.size() <= longest
                ? new TopicPattern(levels)
                : new TopicPattern(Stream.concat(levels.subList(0, longest).stream(), Stream.of(ALL))
                        .toList());
    }

    /** These topics as a bridge publishes them. A level that is concatenated with other text may become a wildcard. */
    public List<TopicPattern> through(BridgeSettings bridge, int longest) {
        List<String> published = bridge.batch().topic() != null
                ? List.of(bridge.batch().topic())
                : bridge.remoteTopics(bridge.unbatch() ? this + "/+/#" : toString());
        return published.stream().map(topics -> parse(topics, longest)).toList();
    }

    private static TopicPattern parse(String topics, int longest) {
        List<String> published = new ArrayList<>();
        for (String level : topics.split("/", -1)) {
            if (level.length() > 1 && level.contains(ALL)) {
                published.addAll(level.startsWith(ALL) ? List.of(ALL, ONE) : List.of(ONE, ALL));
            } else {
                published.add(level.contains(ONE) ? ONE : level);
            }
        }
        return of(published, longest);
    }

    /** The subset of these topics that a filter matches. */
    public List<TopicPattern> matching(TopicFilter filter) {
        List<String> wanted = of(filter).levels;
        boolean hidden = levels.get(0).startsWith("$") && !levels.get(0).equals(wanted.get(0));
        return hidden
                ? List.of()
                : common(levels, wanted).map(TopicPattern::new).toList();
    }

    private static Stream<List<String>> common(List<String> mine, List<String> wanted) {
        if (wanted.isEmpty() || mine.isEmpty()) {
            boolean both = Stream.concat(mine.stream(), wanted.stream()).allMatch(ALL::equals);
            return both ? Stream.of(List.of()) : Stream.empty();
        }
        String level = mine.get(0);
        String other = wanted.get(0);
        if (other.equals(ALL)) {
            return Stream.of(mine);
        }
        if (level.equals(ALL)) {
            return Stream.concat(
                    common(rest(mine), wanted), common(mine, rest(wanted)).map(later -> joined(other, later)));
        }
        if (!level.equals(ONE) && !other.equals(ONE) && !level.equals(other)) {
            return Stream.empty();
        }
        return common(rest(mine), rest(wanted)).map(later -> joined(level.equals(ONE) ? other : level, later));
    }

    private static List<String> rest(List<String> levels) {
        return levels.subList(1, levels.size());
    }

    private static List<String> joined(String first, List<String> later) {
        return Stream.concat(Stream.of(first), later.stream()).toList();
    }

    /** Whether one of these filters matches them all. */
    boolean isWithin(TopicFilters filters) {
        FilterLevels all = new FilterLevels(toString());
        return filters.all().stream().anyMatch(filter -> new FilterLevels(filter.value()).covers(all));
    }

    @Override
    public String toString() {
        return String.join("/", levels);
    }
}
