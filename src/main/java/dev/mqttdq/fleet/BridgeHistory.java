package dev.mqttdq.fleet;

import dev.mqttdq.fleet.Timeline.Span;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What the reports of a site have proved about one bridge. A time that is in neither a period nor an absence is not
 * complete. All times are epoch seconds.
 *
 * @param formerName its name before its last rename
 * @param vanished the end of the first report that lacked its claim; 0 while it is reported
 * @param last its last claim that had a period, cut at the report's arrival
 * @param start the start of the period of that claim. It is later than the claim says if that contradicts the history.
 * @param periods the complete times, each with the reason why it does not begin earlier
 * @param absences the times in which the reports show that it did not exist, or made no claim
 */
@JsonNaming(SnakeCaseStrategy.class)
record BridgeHistory(
        String name,
        @Nullable String formerName,
        long vanished,
        @Nullable Claim last,
        long start,
        Timeline periods,
        Timeline doubts,
        Timeline absences) {

    /**
     * The limit of each timeline. No more periods of a day's length fit into the retention, so the shortest one, which
     * is dropped, makes no day complete.
     */
    static final int MAX_SPANS = 40;

    /** Joins the doubts that each report renews, such as that about QoS 0. */
    private static final long DOUBT_DISTANCE = Duration.ofHours(1).toSeconds();

    private static final int FIXED_BYTES = 240;

    /**
     * The times of the report that is being added.
     *
     * @param horizon the earliest time that is remembered
     * @param previous the time of the site's previous report; 0 without one
     * @param now the report's time, or its arrival if that is earlier
     * @param clockLead how far the site's clock is ahead of the arrival
     */
    record Times(long horizon, long previous, long now, long clockLead) {

        Span remembered(long from, long until, String kind) {
            return new Span(Math.max(from, horizon), until, kind);
        }
    }

    /** A bridge that the previous report lacked. It may have started at any time since that report. */
    static BridgeHistory appearing(String name, Times times) {
        Timeline absences = Timeline.EMPTY.with(times.remembered(0, times.previous(), Timeline.PLAIN), 0);
        return new BridgeHistory(name, null, 0, null, 0, Timeline.EMPTY, Timeline.EMPTY, absences);
    }

    boolean present() {
        return vanished == 0;
    }

    BridgeHistory renamedTo(String newName) {
        return new BridgeHistory(newName, name, vanished, last, start, periods, doubts, absences);
    }

    BridgeHistory vanishing(Times times) {
        // A report's time is rounded down, so the bridge may have stored messages in that second.
        return new BridgeHistory(name, formerName, times.now() + 1, last, start, periods, doubts, absences);
    }

    BridgeHistory returning(Times times) {
        Timeline next = absences.with(times.remembered(vanished, times.previous(), Timeline.PLAIN), 0)
                .shrunkTo(MAX_SPANS);
        return new BridgeHistory(name, formerName, 0, last, start, periods, doubts, next);
    }

    /** @param reportedName equals the name; keeping the report's string saves a copy for each bridge */
    BridgeHistory with(String reportedName, Claim reported, Times times) {
        if (reported.pending()) {
            return this;
        }
        Claim claim = reported.cutAt(Math.min(times.now(), reported.until() - times.clockLead()));
        long nextStart = startOf(claim, times);
        Span period = times.remembered(
                nextStart, claim.until(), reason(claim, nextStart).name());
        // A first claim that reaches into an absence shows that the bridge is older than it seemed.
        boolean olderThanItSeemed = last == null && claim.from() < absences.end();
        Timeline nextAbsences = olderThanItSeemed ? Timeline.EMPTY : absences;
        return new BridgeHistory(
                reportedName,
                formerName,
                vanished,
                claim,
                nextStart,
                periods.with(period, 0).shrunkTo(MAX_SPANS),
                doubtsWith(claim, last == null ? nextAbsences.end() : last.until(), times),
                nextAbsences);
    }

    /**
     * A loss moves a claim's start past the end of the claim before it. A start that moves elsewhere comes from another
     * data directory, such as that of a spare box that was tested last month, or from a wrong clock. That claim says
     * nothing about the messages that the former directory held, so it counts only from this report on.
     */
    private long startOf(Claim claim, Times times) {
        if (last == null) {
            return claim.from();
        }
        if (claim.from() == last.from()) {
            return start;
        }
        long reached = Math.max(last.until(), periods.end());
        long earliest = claim.reason() == Reason.NEW ? times.previous() : reached;
        return Math.max(reached + 1, claim.from() < earliest ? times.now() : claim.from());
    }

    /** Why the current period does not begin earlier. */
    Reason startReason() {
        return last == null ? Reason.UNKNOWN : reason(last, start);
    }

    private static Reason reason(Claim claim, long start) {
        Reason reported = claim.reason();
        boolean explainsStart = claim.from() + 1 >= start || reported == Reason.NEW;
        return reported != null && explainsStart ? reported : Reason.UNKNOWN;
    }

    /**
     * A report has only the last time at which each kind of doubt was noticed. The event, and earlier ones of its kind,
     * may lie anywhere after the end of the previous claim.
     */
    private Timeline doubtsWith(Claim claim, long previousUntil, Times times) {
        Timeline next = doubts;
        for (Map.Entry<Doubt, Long> doubt : claim.doubts().entrySet()) {
            if (last == null || !doubt.getValue().equals(last.doubts().get(doubt.getKey()))) {
                long noticed = Math.min(doubt.getValue(), times.now());
                Span span = times.remembered(
                        Math.min(previousUntil, noticed),
                        noticed + 1,
                        doubt.getKey().name());
                next = next.with(span, DOUBT_DISTANCE);
            }
        }
        return next.joinedTo(MAX_SPANS);
    }

    BridgeHistory since(long time) {
        return new BridgeHistory(
                name, formerName, vanished, last, start, periods.since(time), doubts.since(time), absences.since(time));
    }

    /** The parts of a range in which the bridge may have stored messages that no claim covers. */
    List<Span> gapsIn(Span range) {
        Span reported = new Span(range.from(), present() ? range.until() : Math.min(vanished, range.until()));
        return withoutAny(reported.minus(periods.overlapping(range.from(), range.until())), absences);
    }

    /** The parts of these spans that no period covers. */
    List<Span> unproved(List<Span> spans) {
        return withoutAny(spans, periods);
    }

    private static List<Span> withoutAny(List<Span> spans, Timeline removed) {
        if (spans.isEmpty()) {
            return spans;
        }
        return spans.stream()
                .flatMap(span -> span.minus(removed.overlapping(span.from(), span.until())).stream())
                .toList();
    }

    /** An estimate of the heap that it retains. */
    long bytes() {
        int names = name.length() + (formerName == null ? 0 : formerName.length());
        return FIXED_BYTES + names + (long) Long.BYTES * (periods.size() + doubts.size() + absences.size());
    }
}
