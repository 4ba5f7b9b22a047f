package dev.mqttdq.fleet;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The history of each listed site, within a share of the heap. One thread changes it; any thread may read it. */
public final class Histories {

    /** Enough to check the days of a long weekend. */
    private static final long SHORT_RETENTION = Duration.ofDays(5).toSeconds();

    private final long maxBytes;
    private final Map<String, SiteHistory> bySite = new ConcurrentHashMap<>();
    private final Set<String> changed = new HashSet<>();
    private long bytes;

    public Histories(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    SiteHistory of(String site) {
        return bySite.getOrDefault(site, SiteHistory.EMPTY);
    }

    Map<String, SiteHistory> all() {
        return Collections.unmodifiableMap(bySite);
    }

    /** Adds a report that the site has just published. */
    public void addLive(String site, Report report, Instant arrival) {
        put(site, of(site).with(report, arrival));
        changed.add(site);
    }

    /**
     * Adds a retained or stored report, unless it is known. A report from a fast clock would otherwise cover more time
     * at each delivery.
     */
    void addCopy(String site, Report report, Instant arrival) {
        if (report.time().getEpochSecond() > of(site).siteTime()) {
            addLive(site, report, arrival);
        }
    }

    /** Without room, a history that would grow is shortened. Its smallest form is bounded by the table of sites. */
    void put(String site, SiteHistory history) {
        long before = of(site).bytes();
        long allowed = Math.max(before, maxBytes - (bytes - before));
        SiteHistory kept = history;
        if (kept.bytes() > allowed) {
            kept = kept.forgetBefore(kept.reportedAt() - SHORT_RETENTION);
        }
        if (kept.bytes() > allowed) {
            kept = kept.forgetBefore(kept.reportedAt() + 1);
        }
        bytes += kept.bytes() - before;
        bySite.put(site, kept);
    }

    void remove(String site) {
        bytes -= of(site).bytes();
        bySite.remove(site);
        changed.add(site);
    }

    /** The sites whose history has changed since the last call. */
    Set<String> takeChanged() {
        Set<String> names = Set.copyOf(changed);
        changed.clear();
        return names;
    }
}
