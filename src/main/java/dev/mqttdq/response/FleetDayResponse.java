package dev.mqttdq.response;

import dev.mqttdq.message.Labelled;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * Which sites have delivered all messages of one day.
 *
 * @param passed Whether sites were checked, all are complete, and {@code problem} is null. With {@code strict}, none
 *     may have a doubt.
 * @param problem Why sites or their latest reports may be missing; null if there is no such cause
 * @param checked The number of sites that match {@code search}
 * @param complete The number of complete sites
 * @param doubtful The number of complete sites that have a doubt
 * @param sites The incomplete sites, then the unknown ones, then the complete ones that have a doubt
 */
@JsonNaming(SnakeCaseStrategy.class)
public record FleetDayResponse(
        LocalDate date,
        String zone,
        boolean passed,
        @Nullable String problem,
        int checked,
        int complete,
        int doubtful,
        List<SiteDay> sites) {

    /** From worst to best. */
    public enum Verdict implements Labelled {
        INCOMPLETE,
        UNKNOWN,
        COMPLETE
    }

    /**
     * The result of one site.
     *
     * @param extent The complete part of the day in words, with times in {@code zone}
     * @param reason The causes of its gaps, and its doubts, in words
     * @param gaps The parts of the day that are not proved complete
     * @param doubts For each kind of doubt that concerns the day, a time at which it was noticed
     */
    public record SiteDay(
            String name,
            Verdict verdict,
            String extent,
            @Nullable String reason,
            List<Gap> gaps,
            Map<String, Instant> doubts) {}

    /**
     * A span of time.
     *
     * @param until The first second after it
     */
    public record Gap(Instant from, Instant until) {}
}
