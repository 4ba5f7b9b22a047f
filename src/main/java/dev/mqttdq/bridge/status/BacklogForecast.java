package dev.mqttdq.bridge.status;

import static dev.mqttdq.bridge.status.BridgeSnapshot.either;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The part of a {@link BridgeSnapshot} that {@link Trend} derives from earlier snapshots.
 *
 * @param since When the current status began; resets at startup
 * @param fullAt Estimated time at which a partition or the volume is full; null if not foreseeable
 * @param fullCause What is full then: limit (queue.max_total_bytes) or volume; null without full_at
 * @param drainedAt Estimated time at which the backlog is delivered; null if it is empty or not shrinking
 * @param freeBytes Free bytes of the queue's volume; 0 if unknown
 * @param findingStarts when each {@link BridgeFinding} began, by its kind; only sent to peers
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonIgnoreProperties(value = "finding_starts", allowSetters = true)
public record BacklogForecast(
        @Nullable Instant since,
        @Nullable Instant fullAt,
        @Nullable String fullCause,
        @Nullable Instant drainedAt,
        long freeBytes,
        Map<String, Instant> findingStarts) {

    static final String LIMIT = "limit";
    static final String VOLUME = "volume";

    public static final BacklogForecast UNKNOWN = new BacklogForecast(null, null, null, null, 0, Map.of());

    public BacklogForecast {
        findingStarts = Map.copyOf(findingStarts);
    }

    /** Combines the forecasts of two nodes, taking the worse value of each field. */
    BacklogForecast plus(BacklogForecast other) {
        BinaryOperator<Instant> earlier = BinaryOperator.minBy(Instant::compareTo);
        Map<String, Instant> starts = new HashMap<>(findingStarts);
        other.findingStarts.forEach((kind, start) -> starts.merge(kind, start, earlier));
        Instant firstFull = either(fullAt, other.fullAt, earlier);
        return new BacklogForecast(
                either(since, other.since, earlier),
                firstFull,
                Objects.equals(firstFull, fullAt) ? fullCause : other.fullCause,
                either(drainedAt, other.drainedAt, BinaryOperator.maxBy(Instant::compareTo)),
                LongStream.of(freeBytes, other.freeBytes)
                        .filter(known -> known > 0)
                        .min()
                        .orElse(0),
                starts);
    }
}
