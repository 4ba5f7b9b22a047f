package dev.mqttdq.fleet;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.mqttdq.message.Labelled;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The last known state of a site.
 *
 * @param name taken from the topic of its status message, never from the payload
 * @param lastContact when its last report was published; null without a report
 * @param report its last report, which is kept when the site goes offline; null if none was received
 * @param nameShared whether two processes have reported under this name at the same time
 */
@JsonNaming(SnakeCaseStrategy.class)
public record Site(
        String name,
        boolean online,
        @Nullable Instant lastContact,
        @Nullable Report report,
        @JsonSetter(nulls = Nulls.AS_EMPTY) boolean nameShared) {

    /**
     * A backlog that is older than this puts the site into {@link Status#BEHIND}. The alert for old backlogs has the
     * same threshold.
     */
    private static final Duration BEHIND = Duration.ofMinutes(10);

    /**
     * Less free space than this counts as low. It is less than the segment files of one bridge can take with the
     * default settings.
     */
    private static final long LOW_DISK_BYTES = 256L << 20;

    /** A site's status, from worst to best. */
    public enum Status implements Labelled {
        OFFLINE,
        /** Marked online, but without a recent report. */
        STALE,
        /** The site needs attention; {@link Site#reason} says why. */
        DEGRADED,
        /** The site is ok, but a bridge or queue has an old backlog, or an orphaned queue has messages. */
        BEHIND,
        OK
    }

    public Status status(Instant staleBefore) {
        if (!online) {
            return Status.OFFLINE;
        }
        if (lastContact == null || lastContact.isBefore(staleBefore)) {
            return Status.STALE;
        }
        if (reason() != null) {
            return Status.DEGRADED;
        }
        return behind() == null ? Status.OK : Status.BEHIND;
    }

    /** The most important reasons why the site needs attention, according to its last report; null if there is none. */
    public @Nullable String reason() {
        if (nameShared) {
            return "several sites report under this name; set mqtt-dq.node-name at each, then remove this site";
        }
        long deadLetters = deadLetters();
        Stream<String> ofBridge = bridges().stream()
                .filter(bridge -> !bridge.healthy())
                .limit(1)
                .map(bridge -> bridge.name() + ": " + Objects.requireNonNullElse(bridge.reason(), bridge.status()));
        String noun = deadLetters == 1 ? " dead letter" : " dead letters";
        // Show the instance's problem as well as the bridge's. A bridge can be down for weeks, and must not hide a
        // rejected configuration or a full disk meanwhile.
        return Stream.concat(Stream.ofNullable(problem()), ofBridge)
                .reduce((first, second) -> first + "; " + second)
                .orElse(deadLetters == 0 ? null : deadLetters + noun);
    }

    /** The reasons why the site needs attention, apart from its bridges; null if there is none. */
    public @Nullable String problem() {
        Instant expiry = instance().certificateExpiry();
        String reported = instance().problem();
        // Check the certificate here too, because a site whose own clock is behind does not notice the expiry.
        if (reported == null && expiry != null && lastContact != null && expiry.isBefore(lastContact)) {
            reported = "a certificate expired at " + expiry;
        }
        if (!hasLowDisk()) {
            return reported;
        }
        return (reported == null ? "" : reported + "; ") + "only "
                + (Objects.requireNonNull(instance().freeBytes()) >> 20) + " MB of disk space are free";
    }

    public boolean hasLowDisk() {
        Long free = instance().freeBytes();
        return free != null && free < LOW_DISK_BYTES;
    }

    public Report.Instance instance() {
        return report == null ? Report.Instance.UNKNOWN : report.instance();
    }

    public List<Report.Bridge> bridges() {
        return report == null ? List.of() : report.bridges();
    }

    long sum(ToLongFunction<Report.Bridge> count) {
        return bridges().stream().mapToLong(count).sum();
    }

    private Report.Queues queues() {
        return Objects.requireNonNullElse(instance().queues(), Report.Queues.NONE);
    }

    /** The dropped or dead-lettered messages of its bridges and message queues. */
    public long drop() {
        return sum(Report.Bridge::drop) + queues().drop();
    }

    public long deadLetters() {
        return sum(Report.Bridge::deadLetters) + queues().deadLetters();
    }

    /** The reasons for the status {@link Status#BEHIND}; null if there is none. */
    public @Nullable String behind() {
        String old = oldBacklog();
        if (orphaned() == 0) {
            return old;
        }
        return old == null ? orphanedText() : orphanedText() + "; " + old;
    }

    String orphanedText() {
        return orphaned() == 1 ? "1 message in an orphaned queue" : orphaned() + " messages in orphaned queues";
    }

    long orphaned() {
        return report == null ? 0 : report.orphaned();
    }

    /** Names the bridge or queue with the oldest backlog; null unless that is older than {@link #BEHIND}. */
    private @Nullable String oldBacklog() {
        long oldest = oldestAgeMs();
        if (oldest <= BEHIND.toMillis()) {
            return null;
        }
        for (Report.Bridge bridge : bridges()) {
            if (bridge.oldestAgeMs() == oldest) {
                String cause = bridge.reason() == null ? "" : ": " + bridge.reason();
                return "bridge " + bridge.name() + " has an old backlog" + cause;
            }
        }
        // Sites before 0.17.0 do not name the queue.
        String queue = queues().oldest() == null ? "a queue" : "queue " + queues().oldest();
        return queue + " has an old backlog";
    }

    /** The backlog of its bridges, message queues and orphaned queues. */
    public long waiting() {
        return sum(Report.Bridge::waiting)
                + orphaned()
                + Objects.requireNonNullElse(instance().queueWaiting(), 0L);
    }

    public long oldestAgeMs() {
        long ofBridges =
                bridges().stream().mapToLong(Report.Bridge::oldestAgeMs).max().orElse(0);
        return Math.max(ofBridges, Objects.requireNonNullElse(instance().queueOldestAgeMs(), 0L));
    }
}
