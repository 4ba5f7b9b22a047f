package dev.mqttdq.response;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The monitored sites.
 *
 * @param problem Why no status messages are received; null while they are
 * @param counts All sites by status, regardless of the filters
 * @param skipped Unusable messages by reason: invalid, too_large or limit
 */
@JsonNaming(SnakeCaseStrategy.class)
public record FleetResponse(
        Instant time,
        @Nullable String problem,
        Map<String, Long> counts,
        Map<String, Long> skipped,
        @Nullable String lastSkipped,
        int matching,
        List<SiteRow> sites) {

    /** One monitored site. If it has not sent a status report, its metrics are null and not 0. */
    @JsonNaming(SnakeCaseStrategy.class)
    public record SiteRow(
            String name,
            String status,
            @Nullable Instant lastContact,
            @Nullable String version,
            @Nullable Long waiting,
            @Nullable Long oldestAgeMs,
            @Nullable Long drop,
            @Nullable Long deadLetters,
            @Nullable String configHash,
            @Nullable Long freeBytes,
            boolean lowDisk,
            @Nullable Long linkBytes,
            @Nullable Instant certificateExpiry,
            @Nullable String reason,
            List<BridgeRow> bridges) {}

    /**
     * One bridge, as its site last reported it.
     *
     * @param claims Whether it can make a claim of completeness
     * @param completeFrom The start of its current complete period; null without one
     * @param completeUntil The end of that period, at most the report's arrival; null without one
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record BridgeRow(
            String name,
            String status,
            @Nullable String reason,
            long waiting,
            long diskBytes,
            long oldestAgeMs,
            long publish,
            long drop,
            long deadLetters,
            boolean claims,
            @Nullable Instant completeFrom,
            @Nullable Instant completeUntil) {}
}
