package dev.mqttdq.fleet;

import dev.mqttdq.fleet.Timeline.Span;
import dev.mqttdq.response.FleetDayResponse.Gap;
import dev.mqttdq.response.FleetDayResponse.SiteDay;
import dev.mqttdq.response.FleetDayResponse.Verdict;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one site is complete for one day, and explains why not. That needs two things for each second of the
 * day: no bridge has a gap there, and at least one has a period there.
 */
final class DayCheck {

    /** Longer lists in a text end with the number of the remaining entries. */
    private static final int MAX_LISTED = 3;

    /** An older message belongs to a backlog, and is not merely in flight. */
    private static final long BACKLOG_SECONDS = 60;

    /** The claim of a bridge that keeps up lags less, even with a silent remote source. */
    private static final long CATCH_UP_SECONDS = 180;

    private final Site site;
    private final Site.Status status;
    private final SiteHistory history;
    private final Day day;
    private final String selected;
    private final List<BridgeHistory> bridges;

    private final List<Span> gaps = new ArrayList<>();
    private final Map<Doubt, Long> doubts = new EnumMap<>(Doubt.class);

    /** Each reason, with the bridges that it concerns; with none if it concerns the site. */
    private final Map<String, Set<String>> reasons = new LinkedHashMap<>();

    private Verdict verdict = Verdict.COMPLETE;

    /** @param selected the only bridge to check; empty for all */
    DayCheck(Site site, Site.Status status, SiteHistory history, Day day, String selected) {
        this.site = site;
        this.status = status;
        this.history = history;
        this.day = day;
        this.selected = selected;
        bridges = selected.isEmpty() ? history.bridges() : named(selected);
    }

    /** The former name counts too, so that one name serves for the whole fleet while a rename is rolled out. */
    private List<BridgeHistory> named(String name) {
        boolean inUse = reported(name) != null;
        return history.bridges().stream()
                .filter(bridge -> name.equals(bridge.name()) || (!inUse && name.equals(bridge.formerName())))
                .toList();
    }

    SiteDay run() {
        if (site.nameShared()) {
            unknown(day.span(), "several sites report under this name", null);
        } else if (history.forgottenUntil() > day.span().from()) {
            unknown(
                    day.span(),
                    "the history before " + day.minute(history.forgottenUntil()) + " exceeded a limit",
                    null);
        } else {
            checkBridges();
        }
        List<Span> joined = day.span().minus(day.span().minus(byStart(gaps)));
        Map<String, Instant> doubtTimes = new LinkedHashMap<>();
        doubts.forEach((doubt, time) -> doubtTimes.put(doubt.label(), Instant.ofEpochSecond(time)));
        return new SiteDay(
                site.name(),
                verdict,
                extent(joinedByMinute(joined)),
                reasons.isEmpty() ? null : explanation(),
                joined.stream()
                        .map(gap -> new Gap(Instant.ofEpochSecond(gap.from()), Instant.ofEpochSecond(gap.until())))
                        .toList(),
                doubtTimes);
    }

    private void checkBridges() {
        List<Span> unproved = List.of(day.span());
        for (BridgeHistory bridge : bridges) {
            bridge.gapsIn(day.span()).forEach(gap -> addGap(bridge, gap));
            unproved = bridge.unproved(unproved);
        }
        List<Span> explained = byStart(gaps);
        for (Span span : unproved) {
            span.minus(explained).forEach(rest -> unknown(rest, noClaim(), null));
        }
        // Reports do not say when orphaned messages arrived, and their bridge may never have been in a report.
        if (selected.isEmpty() && site.orphaned() > 0) {
            unknown(day.span(), site.orphanedText(), null);
        }
        bridges.forEach(this::addDoubts);
    }

    private void addGap(BridgeHistory bridge, Span gap) {
        Span next = bridge.periods().firstFrom(gap.until());
        // The current period is not in the timeline while it is empty.
        long nextStart = next == null ? bridge.start() : next.from();
        Reason reason = next == null ? bridge.startReason() : Reason.valueOf(next.kind());
        if (nextStart > gap.from()) {
            Span closed = new Span(gap.from(), Math.min(gap.until(), nextStart));
            if (bridge.periods().startsBefore(gap.from())) {
                incomplete(closed, reason.description(), bridge);
            } else {
                String since = day.minute(Math.min(nextStart, history.reportedAt()));
                unknown(closed, "no claim before " + since + ": " + reason.description(), bridge);
            }
        }
        if (nextStart < gap.until()) {
            addOpenGap(bridge, new Span(Math.max(gap.from(), nextStart), gap.until()));
        }
    }

    /** A gap after the bridge's last claim, which a later report can still close. */
    private void addOpenGap(BridgeHistory bridge, Span gap) {
        Instant contact = site.lastContact();
        if (!bridge.present()) {
            incomplete(gap, "removed, disabled or without a claim since " + day.minute(bridge.vanished() - 1), bridge);
        } else if (contact != null && status == Site.Status.OFFLINE) {
            incomplete(gap, "offline since " + day.minute(contact.getEpochSecond()), null);
        } else if (contact != null && status == Site.Status.STALE) {
            incomplete(gap, "no report since " + day.minute(contact.getEpochSecond()), null);
        } else {
            incomplete(gap, delay(bridge), bridge);
        }
    }

    /** Why the claim of a bridge at an online site does not reach the end of the day. */
    private String delay(BridgeHistory bridge) {
        Report.Bridge reported = reported(bridge.name());
        if (reported != null && reported.reason() != null) {
            return reported.reason();
        }
        Claim last = bridge.last();
        if (last == null) {
            return "the bridge has not subscribed yet";
        }
        if (reported != null && reported.oldestAgeMs() > BACKLOG_SECONDS * 1_000) {
            return reported.waiting() == 1 ? "1 message is queued" : reported.waiting() + " messages are queued";
        }
        if (last.until() < history.reportedAt() - CATCH_UP_SECONDS) {
            return "catching up with its source";
        }
        return day.hasEnded() ? "no report covers the end of the day yet" : "the day has not ended";
    }

    private String noClaim() {
        Report report = site.report();
        if (report == null) {
            return "no report received";
        }
        if (selected.isEmpty()) {
            return bridges.isEmpty()
                    ? "no bridge makes a claim (version " + report.version() + ")"
                    : "no bridge made a claim";
        }
        return bridges.isEmpty() && reported(selected) == null ? "no such bridge" : "the bridge made no claim";
    }

    private Report.@Nullable Bridge reported(String name) {
        return site.bridges().stream()
                .filter(bridge -> bridge.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    private void addDoubts(BridgeHistory bridge) {
        for (Span span :
                bridge.doubts().overlapping(day.span().from(), day.span().until())) {
            Doubt doubt = Doubt.valueOf(span.kind());
            // One time for each kind keeps the text short when several bridges share a broker.
            long noticed = doubts.computeIfAbsent(doubt, first -> span.until() - 1);
            addReason("doubt at " + day.minute(noticed) + ": " + doubt.description(), bridge);
        }
    }

    private void incomplete(Span gap, String reason, @Nullable BridgeHistory bridge) {
        verdict = Verdict.INCOMPLETE;
        gaps.add(gap);
        addReason(reason, bridge);
    }

    private void unknown(Span gap, String reason, @Nullable BridgeHistory bridge) {
        if (verdict == Verdict.COMPLETE) {
            verdict = Verdict.UNKNOWN;
        }
        gaps.add(gap);
        addReason(reason, bridge);
    }

    private void addReason(String reason, @Nullable BridgeHistory bridge) {
        Set<String> names = reasons.computeIfAbsent(reason, first -> new LinkedHashSet<>());
        if (bridge != null) {
            names.add(bridge.name());
        }
    }

    /** The complete part of the day, in words. */
    private String extent(List<Span> joined) {
        if (joined.isEmpty()) {
            return "yes";
        }
        Span first = joined.get(0);
        boolean atStart = first.from() == day.span().from();
        boolean atEnd = first.until() == day.span().until();
        if (atStart && atEnd) {
            return verdict == Verdict.UNKNOWN ? "unknown" : "no";
        }
        if (atEnd) {
            return "until " + day.minute(first.from() - 1);
        }
        if (atStart && joined.size() == 1) {
            return "from " + day.endMinute(first.until());
        }
        List<String> ranges = joined.stream()
                .map(gap -> day.minute(gap.from()) + "-" + day.endMinute(gap.until()))
                .toList();
        return "except " + shortList(ranges, ", ");
    }

    /** Joins the gaps whose texts would overlap, because those are rounded outwards to minutes. */
    private static List<Span> joinedByMinute(List<Span> gaps) {
        List<Span> joined = new ArrayList<>();
        for (Span gap : gaps) {
            int last = joined.size() - 1;
            if (last >= 0 && gap.from() / 60 <= (joined.get(last).until() + 59) / 60) {
                joined.set(last, new Span(joined.get(last).from(), gap.until()));
            } else {
                joined.add(gap);
            }
        }
        return joined;
    }

    /** Names the bridges of each reason, unless it concerns all that were checked. */
    private String explanation() {
        List<String> texts = new ArrayList<>();
        reasons.forEach((reason, names) -> {
            boolean all = names.isEmpty() || names.size() == bridges.size();
            texts.add(all ? reason : shortList(List.copyOf(names), ", ") + ": " + reason);
        });
        return shortList(texts, "; ");
    }

    private static String shortList(List<String> entries, String separator) {
        String listed = entries.stream().limit(MAX_LISTED).collect(Collectors.joining(separator));
        return entries.size() > MAX_LISTED ? listed + " and " + (entries.size() - MAX_LISTED) + " more" : listed;
    }

    private static List<Span> byStart(List<Span> spans) {
        List<Span> sorted = new ArrayList<>(spans);
        sorted.sort(Comparator.comparingLong(Span::from));
        return sorted;
    }
}
