package dev.mqttdq.response;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The messages that a bridge has delivered, by topic. Bytes are those of the source topic and the payload.
 *
 * @param since When counting began
 * @param errorMessages The most by which a topic's message count is too low; 0 if all are exact
 * @param errorBytes The same for bytes
 */
@JsonNaming(SnakeCaseStrategy.class)
public record TopicCounts(
        Instant since, long messages, long bytes, long errorMessages, long errorBytes, List<Topic> topics) {

    public record Topic(String topic, long messages, long bytes) {}

    /** Adds the counts of another instance. */
    public TopicCounts plus(TopicCounts other) {
        Map<String, Topic> sums = Stream.concat(topics.stream(), other.topics.stream())
                .collect(Collectors.toMap(
                        Topic::topic,
                        Function.identity(),
                        (one, another) ->
                                new Topic(one.topic, one.messages + another.messages, one.bytes + another.bytes)));
        return new TopicCounts(
                since.isBefore(other.since) ? since : other.since,
                messages + other.messages,
                bytes + other.bytes,
                errorMessages + other.errorMessages,
                errorBytes + other.errorBytes,
                List.copyOf(sums.values()));
    }

    /** The same totals with only the heaviest topics, in descending order. */
    public TopicCounts heaviest(ToLongFunction<Topic> weight, int limit) {
        return new TopicCounts(
                since,
                messages,
                bytes,
                errorMessages,
                errorBytes,
                topics.stream()
                        .sorted(Comparator.comparingLong(weight).reversed().thenComparing(Topic::topic))
                        .limit(limit)
                        .toList());
    }
}
