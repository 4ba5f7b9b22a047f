package dev.mqttdq.message;

import java.util.List;
import java.util.stream.Stream;

/**
 * Several topic filters, or one, or none: what matches any of them.
 *
 * @param all as configured, each once
 */
public record TopicFilters(List<TopicFilter> all) {

    public static final TopicFilters NONE = new TopicFilters(List.of());

    public TopicFilters {
        all = all.stream().distinct().toList();
    }

    public static TopicFilters of(String... filters) {
        return new TopicFilters(Stream.of(filters).map(TopicFilter::new).toList());
    }

    public boolean matches(String topic) {
        for (TopicFilter filter : all) {
            if (filter.matches(topic)) {
                return true;
            }
        }
        return false;
    }

    /** Those that no other one covers: who subscribes to them gets all that matches. */
    public List<TopicFilter> widest() {
        return all.stream()
                .filter(filter -> all.stream()
                        .noneMatch(
                                other -> !other.equals(filter) && levels(other).covers(levels(filter))))
                .toList();
    }

    /** Two of the widest that have topics in common; none where each topic matches only one. */
    public List<TopicFilter> overlapping() {
        List<TopicFilter> widest = widest();
        return widest.stream()
                .flatMap(one -> widest.stream()
                        .filter(other -> !other.equals(one) && levels(one).overlaps(levels(other)))
                        .limit(1)
                        .flatMap(other -> Stream.of(one, other)))
                .limit(2)
                .toList();
    }

    /** Whether a topic can match both these and the other filters. */
    public boolean overlaps(TopicFilters others) {
        return all.stream()
                .anyMatch(
                        one -> others.all.stream().anyMatch(other -> levels(one).overlaps(levels(other))));
    }

    private static FilterLevels levels(TopicFilter filter) {
        return new FilterLevels(filter.value());
    }
}
