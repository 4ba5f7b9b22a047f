package dev.mqttdq.response;

import dev.mqttdq.batch.BatchStats;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The fields of a bridge that the command-line commands show. They do not read the whole bridge snapshot, because that
 * would load classes of the running service.
 */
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
        @Nullable Instant completeFrom,
        @Nullable Instant completeUntil,
        @Nullable String completeReason,
        Map<String, Instant> doubts,
        @Nullable String noClaim,
        @Nullable BatchStats batches,
        Map<String, Long> linkBytes,
        Map<String, Long> linkBytesLastMonth) {

    /**
     * The number of dropped messages, without those that a newer message of their topic has replaced. These are no
     * loss, because the user has asked for it with {@code queue.keep = latest}.
     */
    public long dropsExceptReplaced() {
        return drop - dropByReason.getOrDefault("replaced", 0L);
    }

    public record Warning(String kind, String message, String advice, boolean lost) {}
}
