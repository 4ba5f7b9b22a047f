package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.config.value.TimeSyntax;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.store.catalog.MessageClock;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * The query parameters that select messages.
 *
 * @param snapshot a {@link Snapshot}, whose period replaces {@code from} and {@code to}
 */
record MessageQuery(
        @Nullable String state,
        @Nullable String topic,
        @Nullable String from,
        @Nullable String to,
        @Nullable String contains,
        @Nullable String snapshot,
        @Nullable String cursor) {

    String stateName() {
        return state == null || state.isEmpty() ? "waiting" : state;
    }

    Set<MessageState> states() {
        return switch (stateName()) {
            case "waiting" -> EnumSet.of(MessageState.WAITING);
            case "dead" -> EnumSet.of(MessageState.DEAD);
            case "delivered" -> EnumSet.of(MessageState.DELIVERED);
            case "all" -> EnumSet.allOf(MessageState.class);
            default -> throw badRequest("state must be waiting, dead, delivered or all");
        };
    }

    MessageQuery ofDeadLetters() {
        return new MessageQuery("dead", topic, from, to, contains, snapshot, cursor);
    }

    /** Whether it selects by more than the state and the topic. */
    boolean isNarrowed() {
        return StringUtils.hasLength(from) || StringUtils.hasLength(to) || StringUtils.hasLength(contains);
    }

    TopicFilter filter() {
        try {
            return new TopicFilter(Objects.requireNonNullElse(topic, "#"));
        } catch (IllegalArgumentException e) {
            String hint = similarFilters().stream()
                    .map(similar -> ", such as \"" + Printable.of(similar.value()) + "\"")
                    .findFirst()
                    .orElse("");
            throw badRequest("topic must be a topic filter" + hint, e);
        }
    }

    /**
     * The filters that the user may have meant: the topic without surrounding whitespace and with + in place of each
     * level that contains *, and the same with /# appended.
     */
    List<TopicFilter> similarFilters() {
        String corrected = Stream.of(
                        Objects.requireNonNullElse(topic, "#").strip().split("/"))
                .map(level -> level.contains("*") ? "+" : level)
                .collect(Collectors.joining("/"));
        return Stream.of(corrected, corrected + "/#")
                .filter(filter -> topic != null
                        && !filter.equals(topic)
                        && TopicFilter.problemOf(filter).isEmpty())
                .map(TopicFilter::new)
                .toList();
    }

    /** A range of arrival times, as stamps of the {@link MessageClock}. The end is exclusive. */
    record Period(long fromMillis, long toMillis) {

        static final Period ALWAYS = new Period(0, Long.MAX_VALUE);

        static Period parse(@Nullable String from, @Nullable String to, MessageClock clock) {
            Period period = new Period(stamp("from", from, 0, clock), stamp("to", to, Long.MAX_VALUE, clock));
            if (period.fromMillis >= period.toMillis) {
                throw badRequest("from must be before to");
            }
            return period;
        }

        boolean contains(long millis) {
            return equals(ALWAYS) || (fromMillis <= millis && millis < toMillis);
        }

        /**
         * Parses a time, and converts it to a stamp of the message clock. The two can differ, because that clock does
         * not follow steps of the system clock.
         */
        private static long stamp(String name, @Nullable String text, long absent, MessageClock clock) {
            try {
                return text == null || text.isEmpty()
                        ? absent
                        : clock.toStamp(TimeSyntax.time(text, Instant.now(), null));
            } catch (IllegalArgumentException e) {
                throw badRequest(name + " " + e.getMessage(), e);
            } catch (ArithmeticException e) {
                throw badRequest(name + " is too far from the present", e);
            }
        }
    }
}
