package dev.mqttdq.message;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A set of topic filters, possibly empty, that matches a topic if any of them does.
 *
 * @param all as configured, without duplicates
 */
public record TopicFilters(List<TopicFilter> all) {

    /**
     * The maximum number of filters in one setting. It is limited because filters are compared in pairs, and each
     * message is compared with all of them.
     */
    public static final int MAX_CONFIGURED = 1_000;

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

    /**
     * Whether a broker may deliver this topic for one of the filters although it does not match. RabbitMQ turns dots
     * into slashes, and the meaning of a prefix with {@code $} is up to the broker.
     */
    public boolean mayDeliverRewritten(String topic) {
        return matchesWithoutDots(topic)
                || all.stream()
                        .map(TopicFilter::value)
                        .anyMatch(filter -> filter.startsWith("$") && !filter.startsWith("$SYS"));
    }

    /** Whether a filter with dots matches the topic once its dots are replaced by slashes, as RabbitMQ does. */
    public boolean matchesWithoutDots(String topic) {
        return all.stream()
                .map(TopicFilter::value)
                .anyMatch(filter ->
                        filter.contains(".") && TopicFilter.taken(filter.replace('.', '/'), topic) == topic.length());
    }

    /** The filters that no other one covers. Subscribing to them receives every matching message. */
    public List<TopicFilter> widest() {
        List<FilterLevels> levels = all.stream().map(TopicFilters::levels).toList();
        List<TopicFilter> widest = new ArrayList<>();
        for (int i = 0; i < levels.size(); i++) {
            if (indexOfOther(levels, i, FilterLevels::covers) < 0) {
                widest.add(all.get(i));
            }
        }
        return List.copyOf(widest);
    }

    /** The first other filter that has this relation to the one at the index; -1 if there is none. */
    private static int indexOfOther(
            List<FilterLevels> levels, int index, BiPredicate<FilterLevels, FilterLevels> relation) {
        for (int other = 0; other < levels.size(); other++) {
            if (other != index && relation.test(levels.get(other), levels.get(index))) {
                return other;
            }
        }
        return -1;
    }

    /** Two of the widest filters that overlap; empty if each topic matches only one. */
    public List<TopicFilter> overlapping() {
        List<TopicFilter> widest = widest();
        List<FilterLevels> levels = widest.stream().map(TopicFilters::levels).toList();
        for (int i = 0; i < levels.size(); i++) {
            int other = indexOfOther(levels, i, FilterLevels::overlaps);
            if (other >= 0) {
                return List.of(widest.get(i), widest.get(other));
            }
        }
        return List.of();
    }

    /** Whether a topic can match both these and the other filters. */
    public boolean overlaps(TopicFilters others) {
        List<FilterLevels> theirs =
                others.all.stream().map(TopicFilters::levels).toList();
        return all.stream()
                .map(TopicFilters::levels)
                .anyMatch(one -> theirs.stream().anyMatch(one::overlaps));
    }

    /** Whether one of these filters delivers every topic that the other does. */
    public boolean deliversAllOf(TopicFilter other) {
        return all.stream().anyMatch(one -> levels(one.delivered()).covers(levels(other.delivered())));
    }

    /** Whether one of these filters delivers a topic that the other does. */
    public boolean deliversAnyOf(TopicFilter other) {
        return all.stream().anyMatch(one -> levels(one.delivered()).overlaps(levels(other.delivered())));
    }

    public boolean hasBrokerQueue() {
        return all.stream().map(TopicFilter::value).anyMatch(TopicFilter::isBrokerQueue);
    }

    private static FilterLevels levels(TopicFilter filter) {
        return new FilterLevels(filter.value());
    }
}
