package dev.mqttdq.fleet;

import dev.mqttdq.message.Labelled;
import dev.mqttdq.response.FleetDayResponse.SiteDay;
import dev.mqttdq.status.Completeness;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All sites at one moment.
 *
 * @param problem why no reports are received; null while they are
 * @param histories it follows later reports too
 * @param staleBefore an online site whose last contact is earlier is stale
 * @param skipped the number of unusable messages, by reason
 * @param lastSkipped the topic of the latest unusable message, and why it was skipped; null if there was none
 */
public record FleetView(
        @Nullable String problem,
        List<Site> sites,
        Histories histories,
        Instant staleBefore,
        Map<Skipped, Long> skipped,
        @Nullable String lastSkipped) {

    /** Why a message was not used. */
    public enum Skipped implements Labelled {
        INVALID,
        TOO_LARGE,
        /** There are too many sites or bridges. */
        LIMIT
    }

    /** The sort keys of a site. They are computed once, because that costs far more than a comparison. */
    private record Rank(Site site, Site.Status status, Instant silentSince, long oldestAgeMs, long waiting) {}

    /**
     * Orders sites by status, the worst first. Among offline or stale sites, the longest without contact comes first.
     * After that, the oldest and then the largest backlog comes first.
     */
    public Stream<Site> worstFirst() {
        return SiteOrder.NAME
                .sort(sites.stream(), false)
                .map(this::rank)
                .sorted(Comparator.comparing(Rank::status)
                        .thenComparing(Rank::silentSince)
                        .thenComparingLong(rank -> -rank.oldestAgeMs())
                        .thenComparingLong(rank -> -rank.waiting()))
                .map(Rank::site);
    }

    private Rank rank(Site site) {
        Site.Status status = status(site);
        boolean silent = status == Site.Status.OFFLINE || status == Site.Status.STALE;
        Instant silentSince = silent ? Objects.requireNonNullElse(site.lastContact(), Instant.MIN) : Instant.MAX;
        return new Rank(site, status, silentSince, site.oldestAgeMs(), site.waiting());
    }

    public Site.Status status(Site site) {
        return site.status(staleBefore);
    }

    /** The current period of a bridge, as far as its site's history accepts it; empty if it has none. */
    public Optional<Completeness> period(Site site, String bridge) {
        for (BridgeHistory history : histories.of(site.name()).bridges()) {
            Claim last = history.last();
            if (history.name().equals(bridge) && history.present() && last != null && history.start() < last.until()) {
                return Optional.of(new Completeness(
                        Instant.ofEpochSecond(history.start()),
                        Instant.ofEpochSecond(last.until()),
                        history.startReason(),
                        Map.of()));
            }
        }
        return Optional.empty();
    }

    /** @param bridge the only bridge to check; empty for all that can make a claim */
    public SiteDay check(Site site, Day day, String bridge) {
        return new DayCheck(site, status(site), histories.of(site.name()), day, bridge).run();
    }
}
