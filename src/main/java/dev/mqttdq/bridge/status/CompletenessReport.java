package dev.mqttdq.bridge.status;

import dev.mqttdq.status.Completeness;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What a {@link BridgeSnapshot} reports about the bridge's {@link Completeness}.
 *
 * @param completeFrom The destination has confirmed every message that the bridge stored from this time to
 *     complete_until. Null if there is no such period yet
 * @param completeUntil The end of that period. If it is not after complete_from, the period is empty
 * @param completeReason Why the period does not begin earlier: new, dropped, expired, deleted, dead, damaged, settings
 *     or unknown
 * @param doubts The last time of each kind of event that may have cost messages before they were stored, or after they
 *     were confirmed
 * @param noClaim Why the bridge reports no such period; null if its settings allow one
 */
@JsonNaming(SnakeCaseStrategy.class)
public record CompletenessReport(
        @Nullable Instant completeFrom,
        @Nullable Instant completeUntil,
        @Nullable String completeReason,
        Map<String, Instant> doubts,
        @Nullable String noClaim) {

    public static final CompletenessReport NONE = new CompletenessReport(null, null, null, Map.of(), null);

    public CompletenessReport {
        doubts = Collections.unmodifiableMap(new TreeMap<>(doubts));
    }

    public static CompletenessReport of(@Nullable Completeness claim, @Nullable String noClaim) {
        if (claim == null || noClaim != null) {
            return new CompletenessReport(null, null, null, Map.of(), noClaim);
        }
        Map<String, Instant> doubts = new TreeMap<>();
        claim.doubts().forEach((doubt, time) -> doubts.put(doubt.label(), time));
        return new CompletenessReport(
                claim.from(), claim.until(), claim.reason().label(), doubts, null);
    }

    /** Several nodes make no claim together. */
    CompletenessReport plus(CompletenessReport other) {
        return of(null, noClaim == null ? other.noClaim : noClaim);
    }
}
