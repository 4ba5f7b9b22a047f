package dev.mqttdq.message;

import java.util.List;
import java.util.stream.Stream;

/**
 * A set of topic filters, possibly empty, that matches a topic if any of them does.
 *
 * @param all as configured, without duplicates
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
            if (filter.delivers(topic)) {
                return true;
            }
        }
        return false;
    }

    /** The filters that no other one covers. Subscribing to them receives every matching message. */
    public List<TopicFilter> widest() {
        return all.stream()
                .filter(filter -> all.stream()
                        .noneMatch(
                                other -> !other.equals(filter) && levels(other).covers(levels(filter))))
                .toList();
    }

    /** Two of the widest filters that overlap; empty if each topic matches only one. */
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
