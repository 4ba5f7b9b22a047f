package dev.mqttdq.response;

import dev.mqttdq.batch.BatchStats;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The fields of a bridge that commands show. Its whole snapshot would need the classes of the service. */
@JsonNaming(SnakeCaseStrategy.class)
public record BridgeSummary(
        String name,
        String configState,
        String status,
        @Nullable String statusReason,
        @Nullable String advice,
        List<Warning> warnings,
        long enqueue,
        long dequeue,
        long publish,
        long drop,
        Map<String, Long> dropByReason,
        long deadLetters,
        long oldestAgeMs,
        @Nullable Instant drainedAt,
        @Nullable Instant fullAt,
        @Nullable BatchStats batches,
        Map<String, Long> linkBytes,
        Map<String, Long> linkBytesLastMonth) {

    /** Without the values that a newer one has replaced, which is what {@code queue.keep = latest} is for. */
    public long dropsExceptReplaced() {
        return drop - dropByReason.getOrDefault("replaced", 0L);
    }

    public record Warning(String kind, String message, String advice, boolean lost) {}
}
