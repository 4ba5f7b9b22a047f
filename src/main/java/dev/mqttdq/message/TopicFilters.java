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

    /** Whether a filter matches once its dots are slashes. */
    public boolean matchesWithoutDots(String topic) {
        return all.stream()
                .map(TopicFilter::value)
                .anyMatch(filter ->
                        filter.contains(".") && TopicFilter.taken(filter.replace('.', '/'), topic) == topic.length());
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
