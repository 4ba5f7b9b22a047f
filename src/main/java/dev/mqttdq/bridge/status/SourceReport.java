package dev.mqttdq.bridge.status;

import dev.mqttdq.status.Warning;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What a {@link BridgeSnapshot} reports about losses at the source broker.
 *
 * @param warnings Conditions that lose messages, weaken a guarantee or waste traffic, most severe first
 * @param sessionsLost How often the source broker no longer had the session on reconnect
 * @param sourceDropped Messages that the source broker reported as dropped, over all its clients
 * @param echoes Messages that were skipped because this site had forwarded them
 * @param deadlineGapMs Total length of the periods in which a bridge with a deadline may have missed messages, because
 *     it discarded its session
 */
@JsonNaming(SnakeCaseStrategy.class)
public record SourceReport(
        List<Warning> warnings, long sessionsLost, long sourceDropped, long echoes, long deadlineGapMs) {

    public static final SourceReport NONE = new SourceReport(List.of(), 0, 0, 0, 0);

    public SourceReport {
        warnings = List.copyOf(warnings);
    }

    SourceReport plus(SourceReport other) {
        return new SourceReport(
                Stream.concat(warnings.stream(), other.warnings.stream())
                        .distinct()
                        .toList(),
                sessionsLost + other.sessionsLost,
                // Take the maximum and not the sum, because all instances read the same counter of the broker.
                Math.max(sourceDropped, other.sourceDropped),
                echoes + other.echoes,
                deadlineGapMs + other.deadlineGapMs);
    }
}
