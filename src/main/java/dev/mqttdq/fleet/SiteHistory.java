package dev.mqttdq.fleet;

import dev.mqttdq.fleet.BridgeHistory.Times;
import dev.mqttdq.status.Completeness;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What the reports of a site have proved. A missed report widens gaps and doubts, and never closes one, so an outdated
 * copy can be continued with any later report. All times are epoch seconds.
 *
 * @param siteTime the time in the last report, by the site's clock
 * @param reportedAt that time, or the report's arrival if that is earlier
 * @param forgottenUntil nothing before this time is complete, because a limit was reached
 * @param bridges those that make a claim, and those that did within the retention. No two have the same name.
 */
@JsonNaming(SnakeCaseStrategy.class)
record SiteHistory(long siteTime, long reportedAt, long forgottenUntil, List<BridgeHistory> bridges) {

    static final SiteHistory EMPTY = new SiteHistory(0, 0, 0, List.of());

    static final int MAX_VANISHED = 32;

    /** Reaches the start of the oldest day that can be checked, also across a change of daylight saving time. */
    private static final long RETENTION =
            Duration.ofDays(Completeness.MAX_AGE_DAYS + 2).toSeconds();

    SiteHistory {
        bridges = List.copyOf(bridges);
    }

    /** Adds a report, unless it is older than the last one. */
    SiteHistory with(Report report, Instant arrival) {
        long time = report.time().getEpochSecond();
        long now = Math.min(time, arrival.getEpochSecond());
        if (now < reportedAt) {
            return this;
        }
        Times times = new Times(Math.max(forgottenUntil, now - RETENTION), reportedAt, now, time - now);
        Map<String, BridgeHistory> known = new HashMap<>();
        since(times.horizon()).forEach(bridge -> known.put(bridge.name(), bridge));
        Set<String> claiming = report.bridges().stream()
                .filter(bridge -> bridge.complete() != null)
                .map(Report.Bridge::name)
                .collect(Collectors.toSet());

        List<BridgeHistory> next = new ArrayList<>();
        for (Report.Bridge bridge : report.bridges()) {
            Claim claim = bridge.complete();
            if (claim != null) {
                next.add(takeHistory(bridge, known, claiming, times).with(bridge.name(), claim, times));
            }
        }
        known.values().stream()
                .map(bridge -> bridge.present() ? bridge.vanishing(times) : bridge)
                .sorted(Comparator.comparingLong(BridgeHistory::vanished)
                        .reversed()
                        .thenComparing(BridgeHistory::name))
                .forEach(next::add);
        SiteHistory history = new SiteHistory(time, now, forgottenUntil, next);
        int limit = claiming.size() + MAX_VANISHED;
        return next.size() > limit ? history.forgetBefore(next.get(limit).vanished()) : history;
    }

    /** Removes from {@code known} the history that this bridge continues, or starts one. */
    private static BridgeHistory takeHistory(
            Report.Bridge bridge, Map<String, BridgeHistory> known, Set<String> claiming, Times times) {
        BridgeHistory history = known.remove(bridge.name());
        if (history == null) {
            BridgeHistory former = beforeRename(bridge, known, claiming);
            if (former == null) {
                return BridgeHistory.appearing(bridge.name(), times);
            }
            known.remove(former.name());
            history = former.renamedTo(bridge.name());
        }
        return history.present() ? history : history.returning(times);
    }

    /**
     * The history of a bridge's former name. A rename that is taken back has no {@code renamed_from}. If the bridge has
     * not taken over the former queue after all, its claim has another start, which leaves a gap.
     */
    private static @Nullable BridgeHistory beforeRename(
            Report.Bridge bridge, Map<String, BridgeHistory> known, Set<String> claiming) {
        return known.values().stream()
                .filter(former -> !claiming.contains(former.name()))
                .filter(former -> former.name().equals(bridge.renamedFrom())
                        || bridge.name().equals(former.formerName()))
                .findFirst()
                .orElse(null);
    }

    SiteHistory forgetBefore(long time) {
        return new SiteHistory(siteTime, reportedAt, Math.max(forgottenUntil, time), since(time));
    }

    private List<BridgeHistory> since(long time) {
        return bridges.stream()
                .filter(bridge -> bridge.present() || bridge.vanished() > time)
                .map(bridge -> bridge.since(time))
                .toList();
    }

    long bytes() {
        return bridges.stream().mapToLong(BridgeHistory::bytes).sum();
    }
}
